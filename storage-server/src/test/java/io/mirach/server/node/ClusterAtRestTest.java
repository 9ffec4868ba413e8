package io.mirach.server.node;

import static io.mirach.server.TestRecords.exportOf;
import static io.mirach.server.TestRecords.replicaSetOf;
import static io.mirach.server.TestRecords.scheduleWith;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.GroupTable;
import io.mirach.model.Lifecycle;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.StorageNode;
import io.mirach.model.Trashed;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.cluster.RenewAttachments;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.RoleChange;
import io.mirach.server.InProcessCluster;
import io.mirach.server.TestRecords;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.SealTerms;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Certification;
import io.mirach.server.maintenance.MissedDeletions;
import io.mirach.server.maintenance.ProofLedger;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.move.MoveDriver;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.Step;
import io.mirach.server.placement.VolumeStep;
import io.mirach.server.store.space.Room;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import io.mirach.testing.Rounds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The meta leader's own parts, with nodes and a gateway that say each second that all is as it was.
 * Each entry of the meta group's log is written by every member and told to every node and gateway,
 * so a cluster in which nothing happens must add none.
 */
@Tag("slow")
class ClusterAtRestTest {
    private static final VolumeId VM1 = new VolumeId(1);
    private static final Duration DAY = Duration.ofDays(1);

    // A stack trace for each heartbeat of an hour would take most of the time.
    private static final ByteBufAllocator UNTRACKED = new UnpooledByteBufAllocator(false, true);

    @TempDir Path folder;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final EventLoops loops = EventLoops.start("test", 1);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private final DirectMetaLog log =
            new DirectMetaLog(
                    MetaFixtures.serving(), state -> publish(state.image().orElseThrow()));
    private final ClusterMap map = new ClusterMap(image(), thread);
    private final List<GroupOrder> groupOrders = new ArrayList<>();
    // By Raft group, the data dir that leads it.
    private final Map<UUID, UUID> leaders = new HashMap<>();
    private final long begunAtMs = Instant.parse("2026-05-01T00:00:01Z").toEpochMilli();
    private long passedMs;
    private final InstantSource time = () -> Instant.ofEpochMilli(begunAtMs + passedMs);
    private final ClusterClock clock = AgreedClocks.following(time);

    private void publish(ClusterImage image) {
        map.publish(image);
    }

    private ClusterImage image() {
        return log.state().image().orElseThrow();
    }

    private long nanos() {
        return Duration.ofMillis(passedMs).toNanos();
    }

    @AfterEach
    void end() {
        connections.close();
        loops.close();
        thread.shutdownNow();
    }

    private final class Leader {
        final NodeObservations observations = new NodeObservations(() -> nanos(), () -> 3);
        final AttachmentTerms terms = new AttachmentTerms(Duration.ofSeconds(30), () -> nanos());
        final MetaGroup meta =
                new MetaGroup(
                        () -> Optional.of(log),
                        new ClusterRouting(
                                map::image, connections, loops.next(), RoutingConfig.DEFAULT));
        final ClusterService service =
                new ClusterService(MetaFixtures.node(1), map, meta, observations, terms, clock);

        {
            meta.reached(log.state(), 0);
        }

        final MoveDriver moves =
                new MoveDriver(
                        meta,
                        new GroupOrders(
                                new ClusterRouting(
                                        map::image,
                                        connections,
                                        loops.next(),
                                        RoutingConfig.DEFAULT)),
                        observations);
        final MetaLeadership leadership =
                new MetaLeadership(
                        observations,
                        terms,
                        new Certification(
                                (group, voter, rebuilt, recordsOnly) -> new CompletableFuture<>(),
                                observations,
                                new ProofLedger(meta),
                                () -> nanos()),
                        new Scrubs(
                                (group, progress) ->
                                        CompletableFuture.completedFuture(
                                                TestRecords.equalReplicas(group)),
                                observations,
                                meta::propose,
                                Duration.ofDays(7),
                                () -> nanos()),
                        new MissedDeletions(
                                meta::state,
                                query ->
                                        CompletableFuture.completedFuture(
                                                new HeldVolumes(
                                                        List.of(
                                                                new HeldVolumes.Entry(
                                                                        VM1,
                                                                        -1,
                                                                        null,
                                                                        Optional.empty(),
                                                                        Optional.empty())),
                                                        false)),
                                this::order,
                                () -> nanos(),
                                moves::tidy),
                        moves,
                        new SealTerms(() -> nanos()),
                        new InProcessCluster(folder, 1).config(0),
                        clock);

        private CompletableFuture<Void> order(GroupOrder order) {
            groupOrders.add(order);
            return CompletableFuture.completedFuture(null);
        }

        void hear(Opcode opcode, Object message) {
            service.handlers((caller, action, code) -> {})
                    .get(opcode)
                    .handle(Caller.anyone(""), JsonBody.encode(message, UNTRACKED))
                    .join()
                    .release();
        }
    }

    // ---- what nodes and the gateway say ----

    private NodeHeartbeat heartbeat(StorageNode node, UUID metaGroupId) {
        UUID dir = node.dataDirs().get(0).id();
        Map<UUID, List<Replica>> groups = new HashMap<>();
        groups.put(metaGroupId, image().metaReplicas().replicas());
        image().placementGroups()
                .values()
                .forEach(g -> groups.put(g.raftGroupId(), g.replicaSet().replicas()));
        List<NodeHeartbeat.ReplicaReport> reports = new ArrayList<>();
        groups.forEach(
                (group, replicas) -> {
                    Set<UUID> voters =
                            replicas.stream().map(Replica::dataDir).collect(Collectors.toSet());
                    UUID leader = leaders.computeIfAbsent(group, g -> replicas.get(0).dataDir());
                    reports.add(
                            NodeHeartbeat.ReplicaReport.of(
                                    dir, status(group, leader, leader.equals(dir), voters)));
                });
        NodeHeartbeat.DirUsage usage =
                TestRecords.dirUsage(
                        dir, "/d", 1 << 30, passedMs, OptionalLong.of(1), 1 << 29, Room.AMPLE, 1);
        return TestRecords.heartbeat(node, List.of(usage), reports, List.of());
    }

    private static ReplicaStatus status(UUID group, UUID leader, boolean leads, Set<UUID> voters) {
        LogPosition position = new LogPosition(1, 100);
        return new ReplicaStatus(
                group,
                leads ? ReplicaStatus.Role.LEADER : ReplicaStatus.Role.FOLLOWER,
                1,
                Optional.of(leader),
                position,
                position,
                100,
                0,
                0,
                voters.stream()
                        .filter(voter -> leads && !voter.equals(leader))
                        .map(
                                voter ->
                                        new ReplicaStatus.Follower(
                                                voter, 100, 1, false, Optional.empty()))
                        .toList(),
                new Members(voters, Set.of(), false),
                1);
    }

    // ---- what comes of the leader's steps ----

    private void take(Step step) {
        if (step instanceof GroupStep.MoveLeader move) {
            leaders.put(move.group().raftGroupId(), move.to());
        } else if (step instanceof VolumeStep.Admit admit) {
            log.log(
                    new AccessCommand.AdmissionInstalled(
                            admit.volume().id(), admit.access().admissionVersion()));
        } else if (step instanceof VolumeStep.OpenVolume open) {
            log.log(new VolumeCommand.VolumeOpened(open.volume().id()));
        } else if (step instanceof VolumeStep.SealHead seal) {
            log.log(new SnapshotCommand.LayerSealed(seal.volume().id(), seal.sealing().snapshot()));
        } else if (step instanceof VolumeStep.TakeScheduled take) {
            log.log(
                    new SnapshotCommand.CreateSnapshot(
                            take.volume().id(), take.name(), take.atMs(), true));
        } else if (step instanceof GroupStep.PreferLeader prefer) {
            log.log(new GroupCommand.PreferLeader(prefer.group(), prefer.dataDir()));
        } else {
            throw new AssertionError("not expected of this cluster: " + step);
        }
    }

    private List<Step> second(Leader leader, Epoch epoch) {
        passedMs += 1000;
        for (int i = 1; i <= 3; i++) {
            leader.hear(Opcode.HEARTBEAT, heartbeat(MetaFixtures.node(i), image().metaGroupId()));
        }
        if (passedMs % 5000 == 0) {
            leader.hear(
                    Opcode.REGISTER_GATEWAY,
                    new RegisterGateway(
                            MetaFixtures.gateway("gw1"),
                            List.of(),
                            Optional.empty(),
                            ClusterLevel.TOLD,
                            OptionalInt.empty(),
                            Optional.empty(),
                            Optional.empty()));
            leader.hear(
                    Opcode.RENEW_ATTACHMENTS,
                    new RenewAttachments(
                            "gw1",
                            "secret",
                            List.of(new RenewAttachments.Held(VM1, epoch)),
                            ClusterLevel.TOLD));
        }
        List<Step> steps = leader.leadership.plan(MetaFixtures.stateOf(image(), Optional.empty()));
        steps.forEach(this::take);
        return steps;
    }

    @Test
    void nothingIsLoggedWhileNothingHappens() {
        Leader leader = new Leader();
        leader.leadership.roleChanged(new RoleChange(1, true, Optional.of(MetaFixtures.dir(1))));
        image().placementGroups().keySet().forEach(g -> log.log(new GroupCommand.ActivateGroup(g)));
        log.log(MetaFixtures.create("vm1")).orThrow();
        log.log(new VolumeCommand.VolumeOpened(VM1)).orThrow();
        leader.hear(
                Opcode.REGISTER_GATEWAY,
                new RegisterGateway(
                        MetaFixtures.gateway("gw1"),
                        List.of(),
                        Optional.empty(),
                        ClusterLevel.TOLD,
                        OptionalInt.empty(),
                        Optional.empty(),
                        Optional.empty()));
        log.log(
                        new AccessCommand.SetExport(
                                exportOf(VM1, "gw1", Attachment.Mode.READ_WRITE, 0),
                                false,
                                0,
                                List.of()))
                .orThrow();
        recover(new PlacementGroupId(3));
        log.log(
                        new VolumeCommand.SetSchedule(
                                VM1,
                                Optional.of(
                                        scheduleWith(
                                                List.of(
                                                        new SnapshotSchedule.Rule(
                                                                DAY.toMillis(),
                                                                7 * DAY.toMillis()))))))
                .orThrow();
        // Nobody can take over what it has.
        duty("node-2", NodeDuty.FULL.with(NodeDuty.State.DRAINING));
        duty("node-3", NodeDuty.FULL.inMaintenanceUntil(begunAtMs + 60_000));
        CompletableFuture<?> attached =
                leader.service
                        .handlers((caller, action, code) -> {})
                        .get(Opcode.ATTACH)
                        .handle(
                                Caller.anyone(""),
                                JsonBody.encode(
                                        new AttachRequest(
                                                "vm1",
                                                Attachment.Mode.READ_WRITE,
                                                "gw1",
                                                "h",
                                                "secret",
                                                false,
                                                0,
                                                ClusterLevel.TOLD,
                                                Optional.empty(),
                                                Optional.empty()),
                                        ByteBufAllocator.DEFAULT))
                        .thenAccept(ByteBuf::release);
        Epoch epoch = image().accessTo(VM1).heldBy("gw1").orElseThrow().epoch();
        for (int i = 0; i < 300; i++) {
            second(leader, epoch);
        }
        attached.join();
        assertThat(image().volumes().get(VM1).snapshots()).hasSize(1);
        assertThat(image().accessTo(VM1).admitted()).isTrue();

        log.logged.clear();
        groupOrders.clear();
        // The leader's longest timer that is shorter than a day takes an hour.
        for (int i = 0; i < Duration.ofMinutes(Rounds.of(70, 5)).toSeconds(); i++) {
            assertThat(second(leader, epoch)).as("after %s s", i).isEmpty();
        }
        assertThat(log.logged).isEmpty();
        assertThat(groupOrders).isEmpty();
    }

    @Test
    void afterARecoveryOfTheMetaGroupNothingOlderIsDeletedUntilAllIsChecked() {
        Leader leader = new Leader();
        leader.leadership.roleChanged(new RoleChange(1, true, Optional.of(MetaFixtures.dir(1))));
        image().placementGroups().keySet().forEach(g -> log.log(new GroupCommand.ActivateGroup(g)));
        recover(new PlacementGroupId(3));
        // It has replicas that the map does not name. The groups hold a volume that the map lacks.
        log.log(new NodeCommand.AddNode(MetaFixtures.node(4), List.of())).orThrow();
        UUID[] placedSince = {
            recovered().metaGroupId(),
            image().placementGroups().get(new PlacementGroupId(3)).raftGroupId()
        };
        assertThat(removals(planned(leader, recovered(), false, Optional.empty())))
                .containsOnly(placedSince);
        assertThat(groupOrders).isEmpty();

        log.log(MetaFixtures.create("vm1")).orThrow();
        Volume expired =
                image().volumes()
                        .get(VM1)
                        .inState(Volume.State.AVAILABLE)
                        .with(Lifecycle.NEW.with(Optional.of(new Trashed(1, 2, false))));
        ClusterImage trashed = recovered().with(image().volumes().with(expired));
        List<Step> open = planned(leader, trashed, true, Optional.empty());
        assertThat(open).doesNotHaveAnyElementsOfTypes(VolumeStep.PurgeVolume.class);
        assertThat(removals(open)).containsOnly(placedSince);
        List<Step> ended = planned(leader, trashed, true, Optional.of(begunAtMs));
        assertThat(ended).hasAtLeastOneElementOfType(VolumeStep.PurgeVolume.class);
        assertThat(removals(ended)).hasSize(1 + image().placementGroups().size());
    }

    /** The map in a new generation, in which only the replica set of pg3 has changed. */
    private ClusterImage recovered() {
        ClusterImage old = image();
        UUID metaGroupId = MetaGeneration.next(old.metaGroupId(), 0, begunAtMs);
        GroupTable groups = old.placementGroups();
        for (PlacementGroup group : old.placementGroups().values()) {
            long version = MetaGeneration.of(metaGroupId) + (group.id().value() == 3 ? 1 : 0);
            groups = groups.with(group.with(replicaSetOf(version, group.replicaSet().replicas())));
        }
        return new ClusterImage(
                old.version(),
                old.clusterId(),
                metaGroupId,
                old.metaReplicas(),
                old.nodes(),
                groups,
                old.volumes(),
                old.access(),
                old.gateways(),
                old.projects(),
                old.layout());
    }

    private static List<UUID> removals(List<Step> steps) {
        return steps.stream()
                .filter(GroupStep.RemoveReplica.class::isInstance)
                .map(step -> ((GroupStep.RemoveReplica) step).group().raftGroupId())
                .toList();
    }

    private List<Step> planned(
            Leader leader, ClusterImage image, boolean stockTaken, Optional<Long> checkedAtMs) {
        passedMs += 1000;
        image.nodes()
                .values()
                .forEach(
                        node ->
                                leader.hear(
                                        Opcode.HEARTBEAT, heartbeat(node, image.metaGroupId())));
        return leader.leadership.plan(
                MetaFixtures.stateOf(
                        image,
                        Optional.of(
                                new MetaRecovery(
                                        "node-1",
                                        begunAtMs,
                                        stockTaken,
                                        checkedAtMs,
                                        Map.of(),
                                        false))));
    }

    private void duty(String node, NodeDuty duty) {
        log.log(new NodeCommand.SetDuty(node, NodeDuty.FULL, duty)).orThrow();
    }

    private void recover(PlacementGroupId id) {
        PlacementGroup group = image().placementGroups().get(id);
        UUID anew = new UUID(9, 9);
        log.log(
                        new GroupCommand.RecoverGroup(
                                id,
                                group.raftGroupId(),
                                group.replicaSet().version(),
                                group.replicaSet().replicas().get(0),
                                anew,
                                begunAtMs,
                                1,
                                1))
                .orThrow();
        log.log(new GroupCommand.GroupRecovered(id, anew)).orThrow();
    }
}
