package io.mirach.model;

/**
 * Keeps a snapshot from being removed.
 *
 * @param untilTakenAway whether it holds until somebody takes it away
 * @param lockedUntilMs wall clock, milliseconds since 1970: until then nobody can take it away, and
 *     then it ends by itself; 0: not locked
 */
public record Protection(boolean untilTakenAway, long lockedUntilMs) {
    public static final Protection NONE = new Protection(false, 0);

    public boolean isLocked(long nowMs) {
        return nowMs < lockedUntilMs;
    }

    /** Whether the snapshot has to stay for now. */
    public boolean holds(long nowMs) {
        return untilTakenAway || isLocked(nowMs);
    }
}
