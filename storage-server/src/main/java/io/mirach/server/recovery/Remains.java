package io.mirach.server.recovery;

import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.trust.Trust;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.Salvage;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The answer to META_REMAINS: what a node has of the meta group.
 *
 * @param metaGroupId the one that it follows
 * @param replicas of that group
 */
public record Remains(
        UUID metaGroupId, List<Copy> replicas, ClusterImage topology, Optional<Trust> trust) {
    /**
     * One replica.
     *
     * @param last its newest entry, committed or not
     */
    public record Copy(
            Replica replica, ReplicaStatus status, LogPosition last, Optional<String> damage) {
        /** A quarantined replica counts with what can be salvaged of it. */
        public static Copy of(String node, NodeHeartbeat.ReplicaReport report) {
            return new Copy(
                    new Replica(node, report.dataDir()),
                    report.status(),
                    report.salvage()
                            .map(Salvage::last)
                            .or(report::lastEntry)
                            .orElse(LogPosition.NONE),
                    report.lostBecause()
                            .filter(why -> report.salvage().isEmpty())
                            .or(report.damage()::beyondRepair));
        }

        boolean votes() {
            return status.role() != ReplicaStatus.Role.LOST
                    && (status.role() != ReplicaStatus.Role.CLOSED || damage.isEmpty());
        }

        boolean isUsable() {
            return damage.isEmpty() && last.index() >= 0;
        }
    }
}
