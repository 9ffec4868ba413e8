package io.mirach.serving;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bytes that all sessions of a gateway share. One part is lent without waiting, in shares that
 * shrink as it runs out. The other is a pool for one further request of each session. The pool
 * grants in the order asked, so that a large request is not starved by small ones. A waiter leaves
 * the queue early if its bytes can be lent. Thread-safe; never blocks.
 */
public final class MemoryBudget {
    /** A wish for bytes, granted at once or later. */
    static final class Wish {
        private final long bytes;
        private final Runnable onGranted;
        // What its session has borrowed.
        private volatile long borrowedBytes;
        private volatile boolean lent;
        private volatile boolean granted;
        private boolean cancelled;

        private Wish(long bytes, long borrowedBytes, Runnable onGranted) {
            this.borrowedBytes = borrowedBytes;
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        void setBorrowedBytes(long borrowedBytes) {
            this.borrowedBytes = borrowedBytes;
        }

        /** Whether it got lent bytes instead of the pool's. */
        boolean isLent() {
            return lent;
        }

        boolean isGranted() {
            return granted;
        }
    }

    private static final int LARGEST_PART = 32;

    private final long lentBytes;
    private final AtomicLong lendableBytes;
    private final AtomicLong throttledBytes = new AtomicLong();
    private final AtomicLong unreservedBytes = new AtomicLong();
    private final long totalBytes;
    private final ArrayDeque<Wish> waiting = new ArrayDeque<>();
    private long freeBytes;
    // Keeps giveBack off the lock while the queue is empty.
    private volatile boolean mayHaveWaiters;

    /**
     * @param lentBytes given without waiting, by {@link #tryLend}
     * @param totalBytes that are queued for
     */
    public MemoryBudget(long lentBytes, long totalBytes) {
        this.lentBytes = lentBytes;
        this.lendableBytes = new AtomicLong(lentBytes);
        this.totalBytes = totalBytes;
        this.freeBytes = totalBytes;
    }

    /** Lends bytes if the borrower stays within its share, or if they are few and its first. */
    boolean tryLend(long bytes, long borrowedBytes) {
        while (true) {
            long lendable = lendableBytes.get();
            boolean isSmallFirst = borrowedBytes == 0 && bytes <= lendable / LARGEST_PART;
            if (!isSmallFirst && borrowedBytes + bytes > shareBytes(lendable - bytes)) {
                return false;
            }
            if (lendableBytes.compareAndSet(lendable, lendable - bytes)) {
                return true;
            }
        }
    }

    /**
     * The share falls with the cube of what is left. A single borrower gets 23 %, and n borrowers
     * that stall one after the other leave about 1 / sqrt(n). With a fixed fraction of what is
     * left, the remainder would shrink exponentially.
     */
    private long shareBytes(long leftBytes) {
        double left = (double) leftBytes / Math.max(1, lentBytes);
        return (long) (left * left * left * lentBytes / 2);
    }

    void giveBack(long bytes) {
        lendableBytes.addAndGet(bytes);
        if (mayHaveWaiters) {
            lendToWaiters().forEach(grant -> grant.onGranted.run());
        }
    }

    private synchronized List<Wish> lendToWaiters() {
        List<Wish> grants = new ArrayList<>();
        for (Iterator<Wish> wishes = waiting.iterator(); wishes.hasNext(); ) {
            Wish wish = wishes.next();
            if (tryLend(wish.bytes, wish.borrowedBytes)) {
                wishes.remove();
                wish.lent = true;
                grants.add(wish);
            }
        }
        grants.addAll(grantWhatFits());
        mayHaveWaiters = !waiting.isEmpty();
        return grants;
    }

    /**
     * Lends bytes to a request that will wait for a QoS limit. All of these together get a third of
     * what can be lent, each borrower half of what the others leave, and nothing if memory is
     * short.
     */
    synchronized boolean tryLendThrottled(long bytes, long borrowedBytes) {
        if (borrowedBytes + bytes > lentBytes / 3 - throttledBytes.get() - bytes
                || lendableBytes.get() < lentBytes / 2
                || !tryLend(bytes, 0)) {
            return false;
        }
        throttledBytes.addAndGet(bytes);
        return true;
    }

    void giveBackThrottled(long bytes) {
        throttledBytes.addAndGet(-bytes);
        giveBack(bytes);
    }

    boolean isMuch(long borrowedBytes) {
        return borrowedBytes > lentBytes / LARGEST_PART;
    }

    /** Counts data that arrived before its request had memory; negative once it has. */
    public void addUnreserved(long bytes) {
        unreservedBytes.addAndGet(bytes);
    }

    public boolean hasTooMuchUnreserved() {
        return unreservedBytes.get() > totalBytes / 4;
    }

    public long lendableBytes() {
        return lendableBytes.get();
    }

    /** Takes the bytes if that is possible without overtaking a waiter. */
    synchronized boolean tryReserve(long bytes) {
        if (!waiting.isEmpty() || bytes > freeBytes) {
            return false;
        }
        freeBytes -= bytes;
        return true;
    }

    /**
     * For a session that has a request in the pool already. Requests that are too large to be lent
     * can overlap this way, while half of the pool stays free.
     */
    synchronized boolean tryReserveAnother(long bytes) {
        return bytes > shareBytes(lentBytes - bytes)
                && freeBytes - bytes >= totalBytes / 2
                && tryReserve(bytes);
    }

    /**
     * Queues for the bytes.
     *
     * @param bytes at most the total
     * @param onGranted called once, on any thread, perhaps before this returns; must not block
     */
    Wish reserve(long bytes, long borrowedBytes, Runnable onGranted) {
        if (bytes > totalBytes) {
            throw new IllegalArgumentException(bytes + " bytes of " + totalBytes);
        }
        Wish wish = new Wish(bytes, borrowedBytes, onGranted);
        List<Wish> grants;
        synchronized (this) {
            waiting.add(wish);
            // Set first: a concurrent giveBack sees this, or its bytes are seen here.
            mayHaveWaiters = true;
            grants = lendToWaiters();
        }
        grants.forEach(grant -> grant.onGranted.run());
        return wish;
    }

    /** Withdraws a wish, giving the bytes back if they were granted already. */
    void cancel(Wish wish) {
        List<Wish> grants;
        synchronized (this) {
            if (wish.cancelled) {
                return;
            }
            wish.cancelled = true;
            if (wish.granted) {
                freeBytes += wish.bytes;
            } else if (wish.lent) {
                lendableBytes.addAndGet(wish.bytes);
            } else {
                waiting.remove(wish);
            }
            grants = lendToWaiters();
        }
        grants.forEach(grant -> grant.onGranted.run());
    }

    void release(long bytes) {
        List<Wish> grants;
        synchronized (this) {
            freeBytes += bytes;
            if (freeBytes > totalBytes) {
                throw new IllegalStateException("released more than was reserved");
            }
            grants = grantWhatFits();
        }
        grants.forEach(grant -> grant.onGranted.run());
    }

    /** Whether anyone waits. */
    public synchronized boolean contended() {
        return !waiting.isEmpty();
    }

    public synchronized long freeBytes() {
        return freeBytes;
    }

    private List<Wish> grantWhatFits() {
        if (waiting.isEmpty() || waiting.element().bytes > freeBytes) {
            return List.of();
        }
        List<Wish> grants = new ArrayList<>();
        while (!waiting.isEmpty() && waiting.element().bytes <= freeBytes) {
            Wish wish = waiting.remove();
            wish.granted = true;
            freeBytes -= wish.bytes;
            grants.add(wish);
        }
        return grants;
    }
}
