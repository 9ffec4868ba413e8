package io.mirach.server.chunk;

import java.util.concurrent.TimeUnit;

/**
 * Whether small reads come from memory, and so are over sooner than a hand-over to another thread.
 * A thread that serves connections may do such reads itself; a disk must not hold it. What tells
 * them apart is whether a thread waits: how long it computes depends on the processor, and on what
 * its caches still have.
 *
 * <p>Thread-safe without a lock: a sample that another one overwrites does no harm.
 */
final class ReadPace {
    // A quick disk takes 70 us or more, memory nothing.
    private static final long WAIT_NANOS = TimeUnit.MICROSECONDS.toNanos(40);
    private static final long LONG_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    // Some reads wait for a processor. On a busy machine up to every fourth does: whom replies
    // wake may run first.
    private static final double MOST = 0.33;
    // One may be a pause of the garbage collector. Two in a row are too many.
    private static final double LONG_COUNTS = 6;
    private static final int SAMPLES = 32;
    // So many reads after a long one have their CPU time measured. An unmeasured long read counts
    // as a wait, but at most one in nine can be such a read, which is below MOST.
    private static final int DOUBTED = 8;
    static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    // Of the last reads, as a part of one.
    private volatile double waiting;
    private volatile int doubted;
    private volatile boolean slow;
    private volatile long slowSinceNanos;

    /** Any thread; times are those of {@link System#nanoTime}. */
    boolean isQuick(long nowNanos) {
        return !slow || nowNanos - slowSinceNanos >= PAUSE_NANOS;
    }

    /**
     * Whether the next read's CPU time is wanted. To ask for it takes two system calls, and a short
     * read cannot have waited.
     */
    boolean isInDoubt() {
        return doubted > 0;
    }

    /**
     * Notes a read that a thread did itself.
     *
     * @param busyNanos its CPU time; 0 if that was not asked for
     */
    void took(long nanos, long busyNanos, long endNanos) {
        int left = doubted;
        if (nanos >= WAIT_NANOS) {
            doubted = DOUBTED;
        } else if (left > 0) {
            doubted = left - 1;
        }
        waited(nanos - busyNanos, endNanos);
    }

    private void waited(long nanos, long endNanos) {
        double sample = nanos < WAIT_NANOS ? 0 : nanos < LONG_NANOS ? 1 : LONG_COUNTS;
        double now = waiting + (sample - waiting) / SAMPLES;
        boolean isSlow = now > MOST;
        if (isSlow) {
            // One more like this, after the pause, is enough for the next.
            now = MOST;
            slowSinceNanos = endNanos;
        }
        waiting = now;
        if (slow != isSlow) {
            slow = isSlow;
        }
    }
}
