package io.mirach.server.probation;

/** How fit a data dir is to lead, the best first. All but the first are probation. */
public enum Rank {
    SOUND,
    RETURNING,
    SLOW,
    UNREACHABLE;

    public boolean isBetterThan(Rank other) {
        return compareTo(other) < 0;
    }
}
