package io.mirach.key;

import io.mirach.model.backup.WrappedKey;
import java.util.Optional;

/**
 * Uses wrapping keys, and never makes or destroys one. Thread-safe; blocks until a deadline. Fails
 * with a MirachException: NO_SUCH_KEY if the key is surely absent or is not the right one, else
 * KEY_UNAVAILABLE.
 */
public interface KeyWrapper {
    /** By the newest version of that key. */
    WrappedKey wrap(String key, byte[] plain);

    /** By the version that wrapped the sample. Fails unless the sample unwraps. */
    WrappedKey wrapLike(WrappedKey sample, byte[] plain);

    /** The version that wrapped it. Only {@link #unwrap} shows that it can still be used. */
    KeyVersion versionOf(WrappedKey wrapped);

    default KeyVersion newestVersion(String key) {
        return versionOf(wrap(key, new byte[32]));
    }

    /** Only what has the check value. */
    byte[] unwrap(WrappedKey wrapped);

    /**
     * What the key's holder says to an unwrapping, if it surely has no such key; empty if it has.
     */
    Optional<String> absence(String key);
}
