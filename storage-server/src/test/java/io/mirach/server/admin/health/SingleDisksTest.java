package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.JsonBody;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.leader.DiskReports;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.DiskReport.State;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DiskCommand;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.move.MoveNotes;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.store.space.Room;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * From heartbeats to moves and status. Three nodes have four disks each, and all replicas lie on
 * the first.
 */
class SingleDisksTest {
    private static final long REPLACE_AFTER_MS = 60_000;
    private static final long CAPACITY = 1000;
    // On top of that. Counted as used, it would make every disk 90 % full.
    private static final long RESERVED = 9000;
    private static final UUID FIRST = dir(3, 0);

    private long nowNanos;
    private int maxReplicas = 64;
    private String fileSystem = "";
    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private final NodeObservations seen = new NodeObservations(() -> nowNanos, () -> 3);
    private final Map<UUID, State> states = new HashMap<>();
    private final Map<UUID, Long> used = new HashMap<>();
    private final Set<UUID> groupsWhereNode2Lags = new HashSet<>();
    private final Outlook outlook =
            new Outlook() {
                @Override
                public MoveNotes moveNotes() {
                    return new MoveNotes();
                }

                @Override
                public ClusterSight sight(ClusterImage image) {
                    return seen.sight(image, REPLACE_AFTER_MS, 0);
                }

                @Override
                public long replaceAfterMs() {
                    return REPLACE_AFTER_MS;
                }

                @Override
                public long trashKeepMs() {
                    return 0;
                }
            };

    SingleDisksTest() {
        for (int i = 1; i <= 3; i++) {
            log(new GroupCommand.ActivateGroup(new PlacementGroupId(i))).orThrow();
            // So a replica takes 100.
            used.put(dir(i, 0), 300L);
            for (int disk = 1; disk <= 3; disk++) {
                log(new DiskCommand.AddDisk(
                                "node-" + i, new DataDir(dir(i, disk), "host:" + disk), "/new"))
                        .orThrow();
            }
        }
    }

    private static UUID dir(int node, int disk) {
        return MetaFixtures.dir(10 * disk + node);
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private MetaReply log(MetaCommand command) {
        ByteBuf entry = MetaCommandCodec.encodeNew(command);
        MetaTransition done = MetaTransition.apply(state, MetaCommandCodec.decode(entry));
        entry.release();
        state = done.next();
        return done.reply();
    }

    private void beat(StorageNode node) {
        List<DiskReport> disks = new ArrayList<>();
        List<NodeHeartbeat.DirUsage> usage = new ArrayList<>();
        List<NodeHeartbeat.ReplicaReport> replicas = new ArrayList<>();
        for (DataDir dir : node.dataDirs()) {
            State now = states.getOrDefault(dir.id(), State.SERVING);
            String path = "/disks/" + disks.size();
            disks.add(
                    new DiskReport(
                            Optional.of(dir.id()),
                            path,
                            "/dev/d" + disks.size(),
                            fileSystem,
                            now,
                            now == State.FAILED ? "EIO" : "",
                            Pool.DEFAULT_CLASS,
                            Optional.empty()));
            if (now == State.SERVING) {
                long bytes = used.getOrDefault(dir.id(), 0L);
                usage.add(
                        new NodeHeartbeat.DirUsage(
                                dir.id(),
                                path,
                                CAPACITY + RESERVED,
                                bytes,
                                OptionalLong.empty(),
                                CAPACITY - bytes,
                                Room.AMPLE,
                                0,
                                OptionalLong.of(RESERVED),
                                Optional.empty()));
                report(dir.id(), image().metaGroupId(), image().metaReplicas(), replicas);
                image().placementGroups()
                        .values()
                        .forEach(
                                group ->
                                        report(
                                                dir.id(),
                                                group.raftGroupId(),
                                                group.replicaSet(),
                                                replicas));
            }
        }
        seen.heard(
                TestRecords.heartbeat(node, usage, replicas, List.of())
                        .with(TestRecords.run(1, List.of(), disks, maxReplicas)));
    }

    /** Node 1 leads, and the target of a move has caught up. */
    private void report(
            UUID dir, UUID group, ReplicaSet set, List<NodeHeartbeat.ReplicaReport> reports) {
        List<UUID> holders = set.holders().stream().map(Replica::dataDir).toList();
        if (!holders.contains(dir)) {
            return;
        }
        List<ReplicaStatus.Follower> followers =
                holders.stream()
                        .skip(1)
                        .map(
                                peer ->
                                        new ReplicaStatus.Follower(
                                                peer,
                                                1,
                                                0,
                                                peer.equals(dir(2, 0))
                                                        && groupsWhereNode2Lags.contains(group),
                                                Optional.empty()))
                        .toList();
        Members members =
                new Members(
                        Set.copyOf(holders.subList(0, 3)),
                        Set.copyOf(holders.subList(3, holders.size())),
                        false);
        LogPosition at = new LogPosition(1, 1);
        ReplicaStatus.Role role =
                dir.equals(holders.get(0))
                        ? ReplicaStatus.Role.LEADER
                        : ReplicaStatus.Role.FOLLOWER;
        reports.add(
                NodeHeartbeat.ReplicaReport.of(
                        dir,
                        new ReplicaStatus(
                                group,
                                role,
                                1,
                                Optional.empty(),
                                at,
                                at,
                                1,
                                0,
                                0,
                                followers,
                                members,
                                0)));
    }

    private <S> List<S> planned(Class<S> kind) {
        image().nodes().values().forEach(this::beat);
        return PlacementDriver.plan(image(), outlook.sight(image())).stream()
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
    }

    private List<GroupStep.MoveReplica> moves() {
        return planned(GroupStep.MoveReplica.class);
    }

    private List<UUID> targets() {
        return moves().stream().map(step -> step.move().to().dataDir()).toList();
    }

    private GroupStep.MoveReplica beginMove() {
        GroupStep.MoveReplica step = moves().get(0);
        log(new GroupCommand.MoveReplica(
                        step.group().placementGroup(), step.version(), step.move()))
                .orThrow();
        return step;
    }

    private void end(GroupStep.MoveReplica step, boolean done) {
        log(new GroupCommand.EndMove(step.group().placementGroup(), step.version() + 1, done))
                .orThrow();
    }

    private void failAndMoveMetaReplica() {
        states.put(FIRST, State.FAILED);
        end(beginMove(), true);
        assertThat(image().metaReplicas().ofDataDir(FIRST)).isEmpty();
    }

    private String status() {
        image().nodes().values().forEach(this::beat);
        return new DiskHealth(image(), REPLACE_AFTER_MS)
                .of(new DiskReports(image(), seen, outlook).all()).stream()
                        .map(r -> r.code() + ": " + r.detail() + " -> " + r.remedy())
                        .collect(Collectors.joining("\n"));
    }

    @Test
    void replicasOfAFailedDiskGoToManyDisksAtOnceAndThoseWithFewestCopiesFirst() {
        states.put(FIRST, State.FAILED);
        groupsWhereNode2Lags.add(new UUID(3, 3));
        assertThat(moves())
                .extracting(step -> step.group().name())
                .containsExactly("pg3", "the metadata group", "pg1");
        assertThat(targets()).containsExactly(dir(3, 1), dir(3, 2), dir(3, 3));
        assertThat(status())
                .startsWith("DISK_FAILED: disk /disks/0 (/dev/d0) of node node-3 has failed: EIO");
    }

    @Test
    void replicasOfAMissingDiskMoveAfterAWhileUnlessItReturns() {
        states.put(FIRST, State.MISSING);
        assertThat(moves()).isEmpty();
        assertThat(status()).startsWith("DISK_MISSING").contains("away for 60 s");
        nowNanos += TimeUnit.MILLISECONDS.toNanos(REPLACE_AFTER_MS + 1);
        beginMove();
        assertThat(planned(GroupStep.CancelMove.class)).isEmpty();
        states.clear();
        assertThat(planned(GroupStep.CancelMove.class)).hasSize(1);
        assertThat(status()).isEmpty();
    }

    @Test
    void anOlderNodeTellsNoReservedBlocks() {
        beat(image().nodes().get("node-3"));
        ObjectNode told = Json.mapper().valueToTree(seen.of("node-3").orElseThrow().dirs().get(0));
        assertThat(told.remove("reservedBytes").asLong()).isEqualTo(RESERVED);
        ByteBuf body = JsonBody.encode(told, ByteBufAllocator.DEFAULT);
        assertThat(JsonBody.decode(body, NodeHeartbeat.DirUsage.class).reservedBytes()).isEmpty();
    }

    @Test
    void aNodeGetsNoMoreReplicasThanItReports() {
        maxReplicas = 1;
        failAndMoveMetaReplica();
        assertThat(moves()).hasSize(1);
        beginMove();
        assertThat(moves()).isEmpty();
        assertThat(status()).contains("memory");
    }

    @Test
    void withinANodeTheVoteMovesOnlyWhileAllOthersAreCurrent() {
        log(new DiskCommand.DrainDisk("node-3", FIRST, true)).orThrow();
        groupsWhereNode2Lags.add(beginMove().group().raftGroupId());
        assertThat(planned(GroupStep.PromoteReplica.class)).isEmpty();
        groupsWhereNode2Lags.clear();
        assertThat(planned(GroupStep.PromoteReplica.class))
                .extracting(GroupStep.PromoteReplica::insteadOf)
                .containsExactly(Optional.of(FIRST));
    }

    @Test
    void aMoveWithinANodeGivesWayToARepairOfItsGroup() {
        log(new DiskCommand.DrainDisk("node-3", FIRST, true)).orThrow();
        GroupStep.MoveReplica drain = beginMove();
        states.put(dir(2, 0), State.FAILED);
        assertThat(planned(GroupStep.CancelMove.class)).hasSize(1);
        end(drain, false);
        assertThat(moves()).extracting(step -> step.move().from().node()).containsOnly("node-2");
    }

    @Test
    void aDiskIsRemovedOnlyWhenItIsEmpty() {
        DiskCommand removal = new DiskCommand.RemoveDisk("node-3", FIRST);
        log(new DiskCommand.DrainDisk("node-3", FIRST, true)).orThrow();
        for (int left = 4; left > 0; left--) {
            assertThat(log(removal).code()).isEqualTo(ErrorCode.CONFLICT);
            assertThat(status()).startsWith("DISK_DRAINING").contains("left: " + left);
            end(beginMove(), true);
        }
        assertThat(status())
                .startsWith("DISK_DRAINED")
                .endsWith("mirach disk remove node-3 " + FIRST);
        log(removal).orThrow();
        assertThat(outlook.sight(image()).up())
                .as("before the node knows of it")
                .contains("node-3");
        assertThat(log(removal).code()).isEqualTo(ErrorCode.NO_SUCH_DISK);
        assertThat(Json.mapper().<JsonNode>valueToTree(image().nodes().get("node-3").duty()))
                .hasToString("{\"state\":\"IN_SERVICE\",\"maintenanceUntilMs\":0}");
    }
}
