package io.mirach.server.time;

import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** For tests in which no clock is wrong. */
public final class AgreedClocks {
    private AgreedClocks() {}

    public static ClusterClock following(InstantSource time) {
        ClusterClock clock =
                new ClusterClock(time::millis, () -> TimeUnit.MILLISECONDS.toNanos(time.millis()));
        clock.heard("only", clock.reading(), clock.steadyMs());
        clock.vote(Set.of("only"));
        return clock;
    }
}
