package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Three nodes and three placement groups, as the meta leader hears them. */
abstract class HeardCluster {
    static final List<UUID> GROUPS =
            List.of(MetaFixtures.META_GROUP, new UUID(3, 1), new UUID(3, 2), new UUID(3, 3));

    long silence2Ms = 10;
    long term = 1;
    boolean firstLeads = true;
    long nowNanos = 1;
    final NodeObservations seen = new NodeObservations(() -> nowNanos, () -> 3);
    MetaState state = activeGroups();

    static MetaState activeGroups() {
        return MetaFixtures.after(
                MetaFixtures.form(),
                new GroupCommand.ActivateGroup(new PlacementGroupId(1)),
                new GroupCommand.ActivateGroup(new PlacementGroupId(2)),
                new GroupCommand.ActivateGroup(new PlacementGroupId(3)));
    }

    Scrubs.Progress scrubs = Scrubs.Progress.NONE;

    ClusterImage image() {
        return state.image().orElseThrow();
    }

    StatusView status() {
        return HealthReport.of(image(), reports(), Optional.of("node-1"));
    }

    ClusterReports reports() {
        return new ClusterReports(
                image(),
                SlotMoves.NONE,
                seen,
                new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, () -> nowNanos),
                group -> scrubs,
                0);
    }

    /**
     * A node is heard; the first leads all groups.
     *
     * @param behind2 how many entries node 2 lacks, as node 1 sees it
     */
    void heard(int number, long behind2, boolean needsBackfill2) {
        heard(number, behind2, needsBackfill2, List.of());
    }

    void heard(
            int number, long behind2, boolean needsBackfill2, List<NodeHeartbeat.DirUsage> dirs) {
        List<NodeHeartbeat.ReplicaReport> reports = new ArrayList<>();
        for (UUID group : GROUPS) {
            reports.add(
                    number == 1 && firstLeads
                            ? report(
                                    group,
                                    1,
                                    List.of(
                                            follower(2, behind2, needsBackfill2),
                                            follower(3, 0, false)))
                            : report(group, number, List.of()));
        }
        seen.heard(TestRecords.heartbeat(node(number), dirs, reports, List.of()));
    }

    /** Of a leader, if it has followers. */
    NodeHeartbeat.ReplicaReport report(
            UUID group, int number, List<ReplicaStatus.Follower> followers) {
        LogPosition position = new LogPosition(1, 100_000);
        return NodeHeartbeat.ReplicaReport.of(
                MetaFixtures.dir(number),
                new ReplicaStatus(
                        group,
                        followers.isEmpty()
                                ? ReplicaStatus.Role.FOLLOWER
                                : ReplicaStatus.Role.LEADER,
                        term,
                        Optional.of(MetaFixtures.dir(1)).filter(leader -> firstLeads),
                        position,
                        position,
                        100_000,
                        1,
                        1,
                        followers,
                        Members.NONE,
                        -1));
    }

    StorageNode node(int number) {
        return image().nodes().get("node-" + number);
    }

    ReplicaStatus.Follower follower(int number, long behind, boolean needsBackfill) {
        return new ReplicaStatus.Follower(
                MetaFixtures.dir(number),
                100_000 - behind,
                number == 2 ? silence2Ms : 10,
                needsBackfill,
                Optional.empty());
    }

    static List<String> texts(StatusView status) {
        return status.reasons().stream().map(r -> r.code() + ": " + r.detail()).toList();
    }
}
