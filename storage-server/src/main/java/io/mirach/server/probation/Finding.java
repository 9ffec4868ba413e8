package io.mirach.server.probation;

import io.mirach.model.PlacementGroupId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What somebody holds against a data dir.
 *
 * @param evidence completes a sentence about the node or disk
 * @param leftMs for how long it counts unless it is renewed
 * @param activeMs for how long of that the fault is taken to go on
 * @param groups the placement groups for which it counts beside the meta group; empty for all
 */
public record Finding(
        UUID dataDir,
        Cause cause,
        String evidence,
        long leftMs,
        long activeMs,
        Optional<List<PlacementGroupId>> groups) {

    /** One that counts for all groups. */
    public static Finding of(UUID dataDir, Cause cause, String evidence, long leftMs) {
        return new Finding(dataDir, cause, evidence, leftMs, leftMs, Optional.empty());
    }

    /** One that counts only for these, and for the meta group. */
    public Finding in(List<PlacementGroupId> only) {
        return new Finding(dataDir, cause, evidence, leftMs, activeMs, Optional.of(only));
    }

    public Finding activeFor(long ms) {
        return new Finding(dataDir, cause, evidence, leftMs, ms, groups);
    }

    /** A dir that only serves out its term is a better leader than one whose fault goes on. */
    Rank rank() {
        return activeMs > 0 ? cause.rank() : Rank.RETURNING;
    }

    Finding after(long ms) {
        return new Finding(dataDir, cause, evidence, leftMs - ms, activeMs - ms, groups);
    }

    /**
     * @param group empty for the meta group
     */
    boolean countsFor(Optional<PlacementGroupId> group) {
        // A starting node waits for the meta group, which needs no map.
        return group.isEmpty()
                ? cause != Cause.STARTING
                : groups.isEmpty() || groups.get().contains(group.get());
    }
}
