package io.mirach.server.probation;

import java.time.Duration;

/** How fit a data dir is to lead, the best first. All but the first are probation. */
public enum Rank {
    SOUND(0),
    RETURNING(500),
    /** By a gateway's word, which must not keep leaders on a dir that has a fault of its own. */
    ACCUSED(700),
    SLOW(900),
    UNREACHABLE(3_000);

    private final long headStartMs;

    Rank(long headStartMs) {
        this.headStartMs = headStartMs;
    }

    public boolean isBetterThan(Rank other) {
        return compareTo(other) < 0;
    }

    /** What it leaves to others in an election. Guests wait as long if no other can win. */
    public Duration headStart() {
        return Duration.ofMillis(headStartMs);
    }
}
