package io.mirach.server.probation;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * For how long a data dir stays on probation after its fault was last seen. A fault that returns
 * after the term doubles the next one. Not thread-safe.
 */
public final class ProbationTerm {
    public static final Duration FIRST = Duration.ofSeconds(30);
    static final Duration FORGOTTEN_AFTER = Duration.ofHours(1);
    static final Duration LONGEST = Duration.ofMinutes(15);

    // 0 until there was a fault.
    private long lengthNanos;
    private long faultNanos;

    /** The fault is seen now. */
    public void extend(long nowNanos) {
        long goodNanos = nowNanos - faultNanos;
        if (lengthNanos == 0 || goodNanos > FORGOTTEN_AFTER.toNanos()) {
            lengthNanos = FIRST.toNanos();
        } else if (goodNanos > lengthNanos) {
            lengthNanos = Math.min(2 * lengthNanos, LONGEST.toNanos());
        }
        faultNanos = nowNanos;
    }

    /** 0 once it is over. */
    public long leftMs(long nowNanos) {
        return lengthNanos == 0
                ? 0
                : Math.max(0, TimeUnit.NANOSECONDS.toMillis(faultNanos + lengthNanos - nowNanos));
    }
}
