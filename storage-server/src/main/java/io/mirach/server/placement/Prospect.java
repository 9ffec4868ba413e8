package io.mirach.server.placement;

import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import java.util.List;

/**
 * What the plan foresees, for administrators.
 *
 * @param levelling all moves until the disks are level, those under way first
 * @param stuck replicas that have to leave and find no place
 * @param misplaced replicas that lie against the rules of their pool
 */
public record Prospect(List<Move> levelling, List<Finding> stuck, List<Finding> misplaced) {
    /**
     * @param bytes what the replica holds
     */
    public record Move(GroupStep.Group group, ReplicaMove move, long bytes, boolean begun) {}

    /**
     * @param why completes a sentence about replicas, in the plural
     */
    public record Finding(GroupStep.Group group, Pool pool, Replica replica, String why) {}
}
