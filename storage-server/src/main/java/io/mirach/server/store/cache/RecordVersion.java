package io.mirach.server.store.cache;

/**
 * Tells readers whether the records that one store keeps in memory are those of RocksDB. A reader
 * takes a {@link #token} before it looks at anything, and finds and adds records only while that
 * holds. So all that it finds is of one moment, and a slow reader adds nothing that is outdated.
 *
 * <p>Any thread reads; only who holds the batch tells of changes.
 */
public final class RecordVersion {
    // Odd while a batch changes records. Written under this.
    private volatile long version;

    public long token() {
        return version;
    }

    /** Whether nothing has changed since a token was taken, and no change is under way. */
    public boolean holds(long token) {
        return token % 2 == 0 && version == token;
    }

    /** Runs a short task if the token holds; no change begins meanwhile. */
    public synchronized void ifHolds(long token, Runnable task) {
        if (holds(token)) {
            task.run();
        }
    }

    /** The batch under way changes records: no token holds until its end. */
    public synchronized void begin() {
        version |= 1;
    }

    /** The batch is committed, or given up. */
    public synchronized void end() {
        version += version % 2;
    }
}
