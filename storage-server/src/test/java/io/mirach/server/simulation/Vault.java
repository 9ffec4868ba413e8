package io.mirach.server.simulation;

import io.mirach.key.KeyVersion;
import io.mirach.key.KeyWrapper;
import io.mirach.key.TransitKeys;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** A key service in memory. It hides nothing. */
public final class Vault implements KeyWrapper {
    private final Runnable delay;
    private final Map<String, Integer> newestVersions = new ConcurrentHashMap<>();
    boolean sealed;

    /**
     * @param delay runs in each request
     */
    public Vault(Runnable delay) {
        this.delay = delay;
    }

    /** Creates the key if it is new. */
    public void addVersion(String key) {
        newestVersions.merge(key, 1, Integer::sum);
    }

    void destroy(String key) {
        newestVersions.remove(key);
    }

    @Override
    public WrappedKey wrap(String key, byte[] plain) {
        return wrapped(key, newest(key), plain);
    }

    @Override
    public WrappedKey wrapLike(WrappedKey sample, byte[] plain) {
        unwrap(sample);
        return wrapped(sample.key(), versionOf(sample).rank(), plain);
    }

    private static WrappedKey wrapped(String key, int version, byte[] plain) {
        String hex = HexFormat.of().formatHex(plain);
        return new WrappedKey(key, "vault:v" + version + ":" + hex, WrappedKey.checkOf(hex));
    }

    public static String plainOf(WrappedKey wrapped) {
        return wrapped.wrapped().substring(wrapped.wrapped().lastIndexOf(':') + 1);
    }

    @Override
    public KeyVersion versionOf(WrappedKey wrapped) {
        return TransitKeys.versionIn(wrapped);
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped) {
        newest(wrapped.key());
        return HexFormat.of().parseHex(plainOf(wrapped));
    }

    @Override
    public Optional<String> absence(String key) {
        delay.run();
        if (sealed) {
            throw new MirachException(ErrorCode.KEY_UNAVAILABLE, "Vault is sealed");
        }
        return Optional.of("no such key").filter(any -> !newestVersions.containsKey(key));
    }

    private int newest(String key) {
        if (absence(key).isPresent()) {
            throw new MirachException(ErrorCode.NO_SUCH_KEY, key + " is destroyed");
        }
        return newestVersions.get(key);
    }
}
