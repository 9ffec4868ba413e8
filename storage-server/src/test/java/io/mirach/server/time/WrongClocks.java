package io.mirach.server.time;

import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** A real {@link ClusterClock}, and three voters whose wall clocks a test sets. */
public final class WrongClocks {
    private static final List<String> VOTERS = List.of("one", "two", "three");

    private final InstantSource truth;
    private final ClusterClock clock;

    /** On a node that has just started, and has heard nobody. */
    public WrongClocks(InstantSource truth) {
        this.truth = truth;
        clock =
                new ClusterClock(
                        truth::millis, () -> TimeUnit.MILLISECONDS.toNanos(truth.millis()));
    }

    public ClusterClock clock() {
        return clock;
    }

    /** Only that many voters run, each with its clock that far ahead. */
    public WrongClocks hear(long... aheadMs) {
        return vote(Optional.empty(), 0, aheadMs);
    }

    /**
     * All clocks jumped so long ago that the cluster's time follows them. Only as the first vote.
     */
    public WrongClocks hearOfJump(long aheadMs) {
        return vote(
                Optional.of(truth.millis()),
                ClusterClock.FOLLOW_AFTER_MS,
                aheadMs,
                aheadMs,
                aheadMs);
    }

    private WrongClocks vote(Optional<Long> keptMs, long jumpAgeMs, long... aheadMs) {
        clock.vote(Set.of());
        for (int i = 0; i < aheadMs.length; i++) {
            clock.heard(
                    VOTERS.get(i),
                    new ClusterClock.Reading(
                            truth.millis() + aheadMs[i], keptMs, jumpAgeMs, Optional.empty()),
                    clock.steadyMs());
        }
        clock.vote(Set.copyOf(VOTERS));
        return this;
    }
}
