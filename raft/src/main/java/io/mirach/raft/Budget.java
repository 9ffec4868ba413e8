package io.mirach.raft;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Memory that the replicas of a node draw on. One alone may take all of it. A further quarter is
 * divided among them as their minimum, so replicas on a disk that hangs cannot stop the others.
 * Thread-safe.
 */
public final class Budget {
    private static final int MINIMUM_PART = 4;

    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicInteger accounts = new AtomicInteger();

    public Budget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    public long maxBytes() {
        return maxBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /** How many are open; at least 1. */
    int accounts() {
        return Math.max(1, accounts.get());
    }

    public Account open() {
        accounts.incrementAndGet();
        return new Account();
    }

    /** What one replica holds. Not thread-safe. */
    public final class Account implements AutoCloseable {
        private long bytes;
        private boolean closed;

        private Account() {}

        /**
         * @param change may be negative
         */
        public void add(long change) {
            if (!closed) {
                bytes += change;
                usedBytes.addAndGet(change);
            }
        }

        public long bytes() {
            return bytes;
        }

        /** Whether the budget is spent, and this replica has more than its minimum. */
        public boolean isOverdrawn() {
            return usedBytes.get() > maxBytes && bytes > maxBytes / MINIMUM_PART / accounts();
        }

        /** Gives all back; later changes do not count. Idempotent. */
        @Override
        public void close() {
            if (!closed) {
                add(-bytes);
                closed = true;
                accounts.decrementAndGet();
            }
        }
    }
}
