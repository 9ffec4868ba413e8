package io.mirach.server.cluster.observation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.observation.NodeHeartbeat.DirUsage;
import io.mirach.server.cluster.observation.NodeHeartbeat.ReplicaReport;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.placement.SimulatedCluster;
import io.mirach.server.placement.Step;
import io.mirach.server.store.space.Room;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * One of four nodes is dead. Each copy fills its target up to the reserve, so its move is
 * cancelled. Deleting the copy frees the space again.
 */
class CancelledRepairTest {
    private static final long MIB = 1 << 20;
    private static final long DISK_BYTES = 2048 * MIB;
    // With default write buffers.
    private static final long RESERVE_BYTES = 256 * MIB;
    private static final long REPLACE_AFTER_MS = 1;
    private static final String DEAD = "node-1003";

    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private long nowNanos;
    private final NodeObservations seen = new NodeObservations(() -> nowNanos, () -> 4);
    private long freeBytes = 330 * MIB;
    private long groupBytes = 120 * MIB;

    @BeforeEach
    void tryEveryRepair() {
        for (int i = 0; i < 4; i++) {
            cluster.add("", "", Pool.DEFAULT_CLASS, DISK_BYTES);
        }
        cluster.form(Optional.of(16));
        assertThat(versionsIn(30)).isPositive();
    }

    @Test
    void aRepairThatDidNotFitLeavesTheMapAlone() {
        assertThat(versionsIn(300)).isZero();
    }

    @Test
    void itBeginsAgainOnceTheTargetHasSpace() {
        freeBytes = groupBytes + RESERVE_BYTES + MIB;
        versionsIn(1);
        assertThat(cluster.moves()).isEqualTo(3);
    }

    @Test
    void itBeginsAgainOnceTheGroupsHaveShrunk() {
        freeBytes += 10 * MIB;
        assertThat(versionsIn(10)).isZero();
        groupBytes = 80 * MIB;
        versionsIn(1);
        assertThat(cluster.moves()).isEqualTo(3);
    }

    @Test
    void aCopyThatHasFittedAfterAllAsksForNoMoreSpace() {
        freeBytes = groupBytes + RESERVE_BYTES + MIB;
        versionsIn(1);
        PlacementGroup moving =
                cluster.image().placementGroups().values().stream()
                        .filter(group -> group.replicaSet().move().isPresent())
                        .findFirst()
                        .orElseThrow();
        assertThat(sight().disks().leastBytes()).containsKey(moving.raftGroupId());
        cluster.log(
                new GroupCommand.EndMove(
                        Optional.of(moving.id()), moving.replicaSet().version(), true));
        assertThat(sight().disks().leastBytes())
                .isNotEmpty()
                .doesNotContainKey(moving.raftGroupId());
    }

    private ClusterSight sight() {
        return seen.sight(cluster.image(), REPLACE_AFTER_MS, 0);
    }

    /** Each second, the nodes are heard, and moves are begun and cancelled as planned. */
    private long versionsIn(int seconds) {
        long before = cluster.image().version();
        for (int i = 0; i < seconds; i++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            cluster.image().nodes().values().stream()
                    .filter(node -> !node.name().equals(DEAD))
                    .forEach(this::hear);
            PlacementDriver.plan(cluster.image(), sight()).forEach(this::take);
        }
        return cluster.image().version() - before;
    }

    private void take(Step step) {
        if (step instanceof GroupStep.MoveReplica s) {
            cluster.log(
                    new GroupCommand.MoveReplica(
                            s.group().placementGroup(), s.version(), s.move()));
        } else if (step instanceof GroupStep.CancelMove s) {
            cluster.log(new GroupCommand.EndMove(s.group().placementGroup(), s.version(), false));
        }
    }

    private void hear(StorageNode node) {
        UUID dir = node.dataDirs().get(0).id();
        List<ReplicaReport> led =
                cluster.image().placementGroups().values().stream()
                        .filter(group -> leader(group).equals(dir))
                        .map(this::report)
                        .toList();
        seen.heard(TestRecords.heartbeat(node, List.of(usage(dir)), led, List.of()));
    }

    private DirUsage usage(UUID dir) {
        boolean receives =
                cluster.image()
                        .replicaSets()
                        .flatMap(set -> set.move().stream())
                        .anyMatch(move -> move.to().dataDir().equals(dir));
        long availableBytes = receives ? RESERVE_BYTES - MIB : freeBytes;
        return TestRecords.dirUsage(
                dir,
                "/data",
                DISK_BYTES,
                DISK_BYTES - availableBytes,
                OptionalLong.empty(),
                availableBytes,
                receives ? Room.LOW : Room.SCARCE,
                0);
    }

    private static UUID leader(PlacementGroup group) {
        return group.replicaSet().replicas().stream()
                .filter(replica -> !replica.node().equals(DEAD))
                .findFirst()
                .orElseThrow()
                .dataDir();
    }

    private ReplicaReport report(PlacementGroup group) {
        Set<UUID> voters =
                group.replicaSet().replicas().stream()
                        .map(Replica::dataDir)
                        .collect(Collectors.toSet());
        LogPosition last = new LogPosition(1, 100);
        ReplicaStatus status =
                new ReplicaStatus(
                        group.raftGroupId(),
                        ReplicaStatus.Role.LEADER,
                        1,
                        Optional.of(leader(group)),
                        last,
                        last,
                        last.index(),
                        0,
                        0,
                        List.of(),
                        new Members(voters, Set.of(), false),
                        1);
        return ReplicaReport.of(leader(group), status).withLive(OptionalLong.of(groupBytes));
    }
}
