package io.mirach.server.admin.health;

import static io.mirach.server.TestRecords.nodeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.RecoverRequest;
import io.mirach.admin.RecoveryView;
import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.ClusterAdmin;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.admin.node.RecoveryAdmin;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.BlockQueries;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.history.Recorder;
import io.mirach.server.keys.KeyService;
import io.mirach.server.maintenance.Comparisons;
import io.mirach.server.maintenance.ProofLedger;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.maintenance.Verification;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.move.MoveNotes;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.WholePlan;
import io.mirach.server.store.space.Room;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Placement groups whose nodes are gone for good, and the commands that get them going. */
class StuckGroupTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final RecoverRequest EMPTY = new RecoverRequest(Optional.empty(), true, true);

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final EventLoops loops = EventLoops.start("test", 1);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private final DirectMetaLog log = new DirectMetaLog(MetaFixtures.serving(), state -> publish());
    private final ClusterMap map = new ClusterMap(log.state().image().orElseThrow(), thread);
    private long nanos;
    private final NodeObservations observations = new NodeObservations(() -> nanos, () -> 3);
    private RecoveryAdmin admin;

    private void publish() {
        map.publish(log.state().image().orElseThrow());
    }

    @BeforeEach
    void start() {
        ClusterRouting routing =
                new ClusterRouting(map::image, connections, loops.next(), RoutingConfig.DEFAULT);
        MetaGroup meta = new MetaGroup(() -> Optional.of(log), routing);
        meta.reached(log.state(), 0);
        AttachmentTerms terms = new AttachmentTerms(Duration.ofSeconds(30), () -> nanos);
        Verification verification =
                new Verification(
                        map::image,
                        connections::request,
                        observations,
                        new GroupOrders(routing),
                        thread);
        ClusterClock clock = AgreedClocks.following(Clock.systemUTC());
        Comparisons comparisons =
                new Comparisons(verification, new ProofLedger(meta), clock::millis);
        ClusterAdmin cluster =
                new ClusterAdmin(
                        new ClusterAdmin.Parts(
                                map,
                                meta,
                                observations,
                                terms,
                                new ClusterService(
                                        MetaFixtures.node(1),
                                        map,
                                        meta,
                                        observations,
                                        terms,
                                        clock),
                                new StoredBytesSurvey(connections::request, observations),
                                new Recorder(
                                        "node-1",
                                        map::topology,
                                        observations,
                                        connections::request,
                                        clock::millis,
                                        Runnable::run),
                                new BlockQueries(routing),
                                comparisons,
                                new Scrubs(
                                        comparisons::scrub,
                                        observations,
                                        meta::propose,
                                        Duration.ZERO,
                                        () -> nanos),
                                new Outlook() {
                                    @Override
                                    public MoveNotes moveNotes() {
                                        return new MoveNotes();
                                    }

                                    @Override
                                    public ClusterSight sight(ClusterImage image) {
                                        return StuckGroupTest.this.sight();
                                    }

                                    @Override
                                    public long replaceAfterMs() {
                                        return 1;
                                    }

                                    @Override
                                    public long trashKeepMs() {
                                        return 0;
                                    }
                                },
                                Optional::empty,
                                connections,
                                false,
                                clock,
                                new KeyService(Optional.empty(), new Random(1))));
        admin = cluster.recoveryAdmin();
        nanos += Duration.ofMinutes(1).toNanos();
    }

    @AfterEach
    void end() {
        connections.close();
        loops.close();
        thread.shutdownNow();
    }

    private ClusterSight sight() {
        return observations.sight(map.image(), 1, System.currentTimeMillis());
    }

    private PlacementGroup group() {
        return map.image().placementGroups().get(PG);
    }

    private void heard(StorageNode node, ReplicaStatus... replicas) {
        observations.heard(
                TestRecords.heartbeat(
                        node,
                        List.of(),
                        Stream.of(replicas)
                                .map(
                                        status ->
                                                NodeHeartbeat.ReplicaReport.of(
                                                        node.dataDirs().get(0).id(), status))
                                .toList(),
                        List.of()));
    }

    private ReplicaStatus replica(ReplicaStatus.Role role, long applied) {
        Set<UUID> voters = Set.of(MetaFixtures.dir(1), MetaFixtures.dir(2), MetaFixtures.dir(3));
        return new ReplicaStatus(
                group().raftGroupId(),
                role,
                1,
                Optional.of(MetaFixtures.dir(1)),
                new LogPosition(1, applied),
                new LogPosition(1, applied),
                applied,
                0,
                0,
                List.of(
                        new ReplicaStatus.Follower(
                                MetaFixtures.dir(2), applied, 0, false, Optional.empty())),
                new Members(voters, Set.of(), false),
                0);
    }

    private void requireRefused(ErrorCode code, String detail) {
        assertThatThrownBy(() -> admin.recover(PG.value(), EMPTY))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).as("%s", e).isEqualTo(code);
                            assertThat(e).hasMessageContaining(detail);
                            assertThat(e.remedy()).isNotEmpty();
                        });
    }

    /** The survivor is never heard to take over: the order stands, which is what is looked at. */
    private void recoverEmpty() throws Exception {
        map.onImage(
                image -> {
                    PlacementGroup recovering = image.placementGroups().get(PG);
                    if (recovering.state() == PlacementGroup.State.RECOVERING) {
                        log.log(new GroupCommand.GroupRecovered(PG, recovering.raftGroupId()));
                    }
                });
        RecoveryView done = admin.recover(PG.value(), EMPTY);
        assertThat(done.underWay()).isFalse();
        assertThat(group().state()).isEqualTo(PlacementGroup.State.ACTIVE);
        assertThat(group().recovery().orElseThrow().beginsEmpty()).isTrue();
        // No two of its replicas are to be on one node.
        assertThat(group().replicaSet().replicas())
                .extracting(Replica::node)
                .doesNotHaveDuplicates();
    }

    @Test
    void aGroupThatWasNeverCreatedBeginsWhereANodeIs() throws Exception {
        heard(MetaFixtures.node(1));
        heard(MetaFixtures.node(2));
        heard(MetaFixtures.node(3));
        requireRefused(ErrorCode.CONFLICT, "is being created");

        nanos += Duration.ofMinutes(20).toNanos();
        heard(MetaFixtures.node(3));
        recoverEmpty();
        assertThat(group().recovery().orElseThrow().survivor().node()).isEqualTo("node-3");
    }

    @Test
    void aGroupWhoseDisksFailWhileItIsCreatedBeginsOnTheOneLeft() throws Exception {
        for (int i = 1; i <= 2; i++) {
            DiskReport failed =
                    new DiskReport(
                            Optional.of(MetaFixtures.dir(i)),
                            "/disk",
                            "/dev/a",
                            "a",
                            DiskReport.State.FAILED,
                            "EIO",
                            Pool.DEFAULT_CLASS,
                            Optional.empty());
            observations.heard(
                    TestRecords.heartbeat(MetaFixtures.node(i), List.of(), List.of(), List.of())
                            .withDisks(List.of(failed)));
        }
        heard(MetaFixtures.node(3));
        recoverEmpty();
        assertThat(group().recovery().orElseThrow().survivor().node()).isEqualTo("node-3");
    }

    /** All nodes lost their disks, and came back with others. */
    @Test
    void aGroupOfWhichNoDataDirIsLeftBeginsInANewOne() throws Exception {
        log.log(new GroupCommand.ActivateGroup(PG));
        for (int i = 1; i <= 3; i++) {
            StorageNode known = MetaFixtures.node(i);
            DataDir fresh = new DataDir(new UUID(7, i), known.dataDirs().get(0).raftAddress());
            StorageNode back =
                    nodeOf(
                            known.name(),
                            List.of(fresh),
                            known.nativeAddress(),
                            known.httpAddress(),
                            known.zone(),
                            known.rack(),
                            known.labels());
            log.log(new NodeCommand.AddNode(back, known.dataDirs())).orThrow();
            log.log(new NodeCommand.NodeJoined(back.name(), back.dataDirs())).orThrow();
            heard(back);
        }
        recoverEmpty();
        Replica survivor = group().recovery().orElseThrow().survivor();
        assertThat(map.image().nodeOfDataDir(survivor.dataDir())).isPresent();
        assertThat(group().replicaSet().replicas()).contains(survivor);
    }

    /** The same, on a node that had none of its replicas; a move that was under way ends. */
    @Test
    void aGroupWhoseNodesAreAllGoneBeginsOnAnother() throws Exception {
        log.log(new GroupCommand.ActivateGroup(PG));
        for (int i = 4; i <= 5; i++) {
            StorageNode other = MetaFixtures.node(i);
            log.log(new NodeCommand.AddNode(other, List.of())).orThrow();
            log.log(new NodeCommand.NodeJoined(other.name(), other.dataDirs())).orThrow();
        }
        log.log(
                        new GroupCommand.MoveReplica(
                                Optional.of(PG),
                                group().replicaSet().version(),
                                new ReplicaMove(
                                        new Replica("node-1", MetaFixtures.dir(1)),
                                        new Replica("node-5", MetaFixtures.dir(5)),
                                        ReplicaMove.Reason.AWAY)))
                .orThrow();
        heard(MetaFixtures.node(4));
        recoverEmpty();
        assertThat(group().recovery().orElseThrow().survivor())
                .isEqualTo(new Replica("node-4", MetaFixtures.dir(4)));
    }

    /** Two of three have it, and it is served: the third is replaced, and nothing is lost. */
    @Test
    void aGroupThatWasCreatedOnAMajorityIsCompletedOnAnotherNode() throws Exception {
        StorageNode spare = MetaFixtures.node(4);
        log.log(new NodeCommand.AddNode(spare, List.of())).orThrow();
        log.log(new NodeCommand.NodeJoined(spare.name(), spare.dataDirs())).orThrow();
        heard(MetaFixtures.node(1), replica(ReplicaStatus.Role.LEADER, 5));
        heard(MetaFixtures.node(2), replica(ReplicaStatus.Role.FOLLOWER, 5));
        observations.heard(
                TestRecords.heartbeat(
                        spare,
                        List.of(
                                TestRecords.dirUsage(
                                        MetaFixtures.dir(4),
                                        "/d",
                                        100,
                                        1,
                                        OptionalLong.empty(),
                                        99,
                                        Room.AMPLE,
                                        0)),
                        List.of(),
                        List.of()));
        requireRefused(ErrorCode.CONFLICT, "has a quorum");
        assertThat(group().state()).isEqualTo(PlacementGroup.State.CREATING);
        assertThat(WholePlan.of(map.image(), sight()))
                .filteredOn(GroupStep.MoveReplica.class::isInstance)
                .map(GroupStep.MoveReplica.class::cast)
                .extracting(GroupStep.MoveReplica::move)
                .containsExactly(
                        new ReplicaMove(
                                new Replica("node-3", MetaFixtures.dir(3)),
                                new Replica("node-4", MetaFixtures.dir(4)),
                                ReplicaMove.Reason.AWAY));
    }
}
