package io.mirach.raft.ratis;

import java.util.concurrent.TimeUnit;

/**
 * Spaces a leader's entries to a rate. It releases itself, so a copy that has died slows nobody.
 * Guarded by the proposer's lock.
 */
final class Brake {
    static final long LASTS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private long bytesPerSecond; // 0 while it is released.
    private long untilNanos;
    private long nextNanos;

    void pull(long rate, long nowNanos) {
        if (!isPulled()) {
            nextNanos = nowNanos;
        }
        bytesPerSecond = rate;
        untilNanos = nowNanos + LASTS_NANOS;
    }

    boolean isPulled() {
        return bytesPerSecond > 0;
    }

    /** An entry goes while it is pulled. */
    void passed(int bytes, long nowNanos) {
        nextNanos = nowNanos + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
    }

    /** How long the next entry waits; not positive if it may go. */
    long leftNanos(long nowNanos) {
        if (nowNanos - untilNanos >= 0) {
            bytesPerSecond = 0;
        }
        return Math.min(nextNanos - nowNanos, untilNanos - nowNanos);
    }
}
