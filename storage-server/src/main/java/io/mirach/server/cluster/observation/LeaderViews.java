package io.mirach.server.cluster.observation;

import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.placement.LeaderView;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Puts together what a group's leader says of its members, and what their nodes say. */
record LeaderViews(NodeObservations seen, ClusterImage image) {
    // Entries that a follower may lack and still be called up to date: what is under way.
    private static final long CAUGHT_UP_ENTRIES = 256;

    // Longer, and a follower that was current may be gone, though its node was heard a moment ago.
    private static final long IN_CONTACT_MS = 3_000;

    LeaderView of(UUID leader, ReplicaStatus status, ReplicaSet set) {
        Set<UUID> caughtUp = new HashSet<>();
        for (ReplicaStatus.Follower follower : status.followers()) {
            boolean intact =
                    set.holders().stream()
                            .filter(replica -> replica.dataDir().equals(follower.peer()))
                            .flatMap(replica -> seen.report(replica, status.groupId()).stream())
                            .allMatch(report -> report.damage().weight() == 0);
            if (intact
                    && isHeard(follower.peer())
                    && !seen.stillReplicas().contains(follower.peer(), status.groupId())
                    && !follower.needsBackfill()
                    && follower.lastContactMs() <= IN_CONTACT_MS
                    && status.commitIndex() - follower.matchIndex() <= CAUGHT_UP_ENTRIES) {
                caughtUp.add(follower.peer());
            }
        }
        Set<UUID> dirs = new HashSet<>(status.members().voters());
        dirs.addAll(status.members().learners());
        set.holders().forEach(holder -> dirs.add(holder.dataDir()));
        Set<UUID> lost = new HashSet<>();
        Set<UUID> spoiled = new HashSet<>();
        Set<UUID> up = new HashSet<>();
        for (UUID dir : dirs) {
            if (isHeard(dir)) {
                up.add(dir);
                if (isSpoiled(dir, status.groupId())) {
                    spoiled.add(dir);
                }
                boolean learns = status.members().learners().contains(dir);
                if (isLost(dir, status.groupId(), learns)) {
                    lost.add(dir);
                }
            }
        }
        // Half of a change, or one that may yet be undone, says nothing.
        boolean settled =
                !status.members().changing()
                        && status.configurationIndex() <= status.commitIndex()
                        && !seen.isOutdated(status);
        return new LeaderView(
                leader,
                caughtUp,
                seen.stableMs(status.groupId(), leader),
                new LeaderView.Members(
                        settled ? status.members().voters() : Set.of(),
                        status.members().learners(),
                        lost,
                        spoiled,
                        up,
                        status.configurationIndex()));
    }

    private boolean isHeard(UUID dataDir) {
        return image.nodeOfDataDir(dataDir)
                .filter(node -> seen.serves(node.name(), dataDir))
                .isPresent();
    }

    private boolean isSpoiled(UUID dataDir, UUID raftGroupId) {
        return image.nodeOfDataDir(dataDir)
                .filter(node -> !seen.isOutdated(node, dataDir, raftGroupId))
                .flatMap(node -> seen.report(new Replica(node.name(), dataDir), raftGroupId))
                .filter(report -> report.damage().beyondRepair().isPresent())
                .isPresent();
    }

    /** A learner that its node does not report was removed by a late order. */
    private boolean isLost(UUID dataDir, UUID raftGroupId, boolean learns) {
        StorageNode node = image.nodeOfDataDir(dataDir).orElseThrow();
        Optional<ReplicaStatus> own = seen.replica(new Replica(node.name(), dataDir), raftGroupId);
        return !seen.isOutdated(node, dataDir, raftGroupId)
                && own.map(status -> status.role() == ReplicaStatus.Role.LOST).orElse(learns);
    }
}
