package io.mirach.raft.ratis;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Spaces a leader's entries to a rate. It releases itself, so a copy that has died slows nobody.
 * Guarded by the proposer's lock.
 */
final class Brake {
    static final long LASTS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long RESTS_NANOS = TimeUnit.MINUTES.toNanos(1);

    private long bytesPerSecond; // 0 while it is released.
    private long untilNanos;
    private long nextNanos;
    private OptionalLong letGoNanos = OptionalLong.empty();

    /** A rate of 0 releases it. Returns false while it rests after {@link #letGo}. */
    boolean pull(long rate, long nowNanos) {
        if (letGoNanos.isPresent() && nowNanos - letGoNanos.getAsLong() < RESTS_NANOS) {
            return false;
        }
        if (!isPulled()) {
            nextNanos = nowNanos;
        }
        bytesPerSecond = rate;
        untilNanos = nowNanos + LASTS_NANOS;
        return true;
    }

    /** If it is pulled, it is released, and cannot be pulled for a minute. */
    void letGo(long nowNanos) {
        if (isPulled()) {
            bytesPerSecond = 0;
            letGoNanos = OptionalLong.of(nowNanos);
        }
    }

    boolean isPulled() {
        return bytesPerSecond > 0;
    }

    /** An entry goes. */
    void passed(int bytes, long nowNanos) {
        if (isPulled()) {
            nextNanos = nowNanos + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        }
    }

    /** How long the next entry waits; not positive if it may go. */
    long leftNanos(long nowNanos) {
        if (nowNanos - untilNanos >= 0) {
            bytesPerSecond = 0;
        }
        return isPulled() ? Math.min(nextNanos - nowNanos, untilNanos - nowNanos) : 0;
    }
}
