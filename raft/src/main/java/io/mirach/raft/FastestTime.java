package io.mirach.raft;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The shortest of recent times: what a request takes without queueing. It follows a network that
 * has become slower. Not thread-safe.
 */
@NullMarked
public final class FastestTime {
    // A time counts during its own period and the next.
    private static final long PERIOD_NANOS = Duration.ofSeconds(2).toNanos();

    private long beforeNanos = Long.MAX_VALUE;
    private long currentNanos = Long.MAX_VALUE;
    private long periodBeganNanos;

    /** Returns how much longer than the fastest this time is. */
    public long add(long nanos) {
        currentNanos = Math.min(currentNanos, nanos);
        return nanos - nanos();
    }

    /** Zero before the first time. */
    public long nanos() {
        long fastest = Math.min(beforeNanos, currentNanos);
        return fastest == Long.MAX_VALUE ? 0 : fastest;
    }

    /** Begins a new period if that is due. */
    public void age(long nowNanos) {
        if (Math.abs(nowNanos - periodBeganNanos) >= PERIOD_NANOS) {
            periodBeganNanos = nowNanos;
            beforeNanos = currentNanos;
            currentNanos = Long.MAX_VALUE;
        }
    }
}
