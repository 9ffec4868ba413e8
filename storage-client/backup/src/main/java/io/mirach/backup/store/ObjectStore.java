package io.mirach.backup.store;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Named, immutable objects. Names are paths with slashes. Thread-safe. Calls block, but end at a
 * deadline or an interrupt. A store that is out of reach, refuses or is full fails with a
 * MirachException of STORE_FAILED that has a remedy. An object or folder that stays unreadable
 * while the store answers fails {@link #get} or {@link #list} with BACKUP_DAMAGED. {@link
 * StoreFault} has the details.
 */
public interface ObjectStore extends AutoCloseable {
    /** No object is larger. */
    int MAX_BYTES = 17 << 20;

    /**
     * Durable when it returns, and never seen in part. Borrows the array.
     *
     * @param lockedUntilMs since 1970; a time that has passed locks nothing
     */
    void put(String name, byte[] bytes, int lengthBytes, long lockedUntilMs);

    /**
     * The same, but returns false if the name exists. A store that cannot check this atomically may
     * replace the object.
     */
    default boolean create(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        put(name, bytes, lengthBytes, lockedUntilMs);
        return true;
    }

    /**
     * Empty if there is no such object. If it is hidden, or the reader refuses it with
     * BACKUP_DAMAGED, older versions are tried; if none is sound, that refusal is thrown. The
     * reader owns the array, and may change it.
     */
    <T> Optional<T> get(String name, Function<byte[], T> reader);

    /** The whole names of all objects under a folder, hidden ones included, in any order. */
    List<String> list(String folder);

    /** The folders at the top. */
    List<String> folders();

    /** Locks all versions at least until then. Fails with BACKUP_DAMAGED if there is none. */
    void lock(String name, long untilMs);

    /** Deletes all versions that are not locked; whether none is left. */
    boolean delete(String name);

    @Override
    void close();
}
