package io.mirach.server.reconcile;

import static io.mirach.server.metadata.MetaFixtures.dir;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.ReplicaOrder;
import io.mirach.server.cluster.observation.NodeHeartbeat.ReplicaReport;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Certification;
import io.mirach.server.maintenance.ProofLedger;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.LeaderView;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A rebuild is retried, because its learner has not caught up and cannot join yet. */
@Timeout(60)
class GroupStepsTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final UUID LEARNER = dir(3);
    private static final String CATCHING_UP = "a change is under way";

    @AutoClose private final EventLoops loops = EventLoops.start("test", 1);
    private final DirectMetaLog log =
            new DirectMetaLog(MetaFixtures.secured(ClusterLevel.NEWEST, false), this::reached);
    private final NodeObservations seen = new NodeObservations(() -> 0, () -> 3);
    private MetaGroup meta;
    private GroupSteps steps;
    private long configuration = 10;
    private int created;

    @BeforeEach
    void beginRebuild() {
        NodeConnections nodes =
                new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty) {
                    @Override
                    public CompletableFuture<ByteBuf> request(
                            String address, Opcode opcode, ByteBuf body, Duration timeout) {
                        return answer(opcode, body);
                    }
                };
        meta =
                new MetaGroup(
                        () -> Optional.of(log),
                        new ClusterRouting(
                                this::image, nodes, loops.next(), RoutingConfig.DEFAULT));
        reached(log.state());
        Certification certification =
                new Certification(
                        (group, voter, rebuilt, recordsOnly) -> new CompletableFuture<>(),
                        seen,
                        new ProofLedger(meta),
                        () -> 0);
        steps = new GroupSteps(this::image, meta, nodes, seen, certification);
        rebuild(Set.of(), Set.of());
        hear(List.of(ReplicaReport.of(LEARNER, learning())));
    }

    @Test
    void aRetryLogsNothing() {
        long version = image().version();
        for (int i = 0; i < 10; i++) {
            rebuild(Set.of(), Set.of());
        }
        assertThat(image().version()).isEqualTo(version);
        assertCreatedAndVoided(1);
    }

    @Test
    void aLostOrSpoiledLearnerIsCreatedAgain() {
        rebuild(Set.of(LEARNER), Set.of());
        rebuild(Set.of(), Set.of(LEARNER));
        assertCreatedAndVoided(3);
    }

    @Test
    void aLearnerThatItsNodeDoesNotReportIsCreatedAgain() {
        hear(List.of());
        rebuild(Set.of(), Set.of());
        assertCreatedAndVoided(2);
    }

    @Test
    void aLearnerIsCreatedAgainAfterAChangeOfMembers() {
        configuration++;
        rebuild(Set.of(), Set.of());
        assertCreatedAndVoided(2);
    }

    @Test
    void aLearnerIsCreatedAgainIfItsCertificationWasEnded() {
        meta.propose(
                        new GroupCommand.NoteProof(
                                PG, group().raftGroupId(), 1, Proof.ofNewReplica(LEARNER), true))
                .join()
                .orThrow();
        rebuild(Set.of(), Set.of());
        assertCreatedAndVoided(2);
    }

    private void assertCreatedAndVoided(int times) {
        assertThat(created).isEqualTo(times);
        assertThat(Proofs.of(group()).generation()).isEqualTo(times);
        assertThat(Proofs.of(group()).unproven(LEARNER)).isTrue();
    }

    private void rebuild(Set<UUID> lost, Set<UUID> spoiled) {
        LeaderView.Members members =
                new LeaderView.Members(
                        Set.of(dir(1), dir(2)),
                        Set.of(),
                        lost,
                        spoiled,
                        Set.of(dir(1), dir(2), LEARNER),
                        configuration);
        GroupStep.Group group = new GroupStep.Group("pg", group().raftGroupId(), Optional.of(PG));
        CompletableFuture<Void> done =
                steps.rebuildReplica(new GroupStep.RebuildReplica(group, dir(1), LEARNER, members));
        assertThatThrownBy(done::join).hasMessageContaining(CATCHING_UP);
    }

    private CompletableFuture<ByteBuf> answer(Opcode opcode, ByteBuf body) {
        if (opcode != Opcode.CHANGE_MEMBERS) {
            body.release();
            created += opcode == Opcode.CREATE_LEARNER ? 1 : 0;
            return CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER);
        }
        if (!JsonBody.decode(body, ReplicaOrder.ChangeMembers.class).learners().isEmpty()) {
            return CompletableFuture.failedFuture(
                    new MirachException(ErrorCode.NOT_READY, CATCHING_UP));
        }
        return CompletableFuture.completedFuture(
                JsonBody.encode(
                        new ReplicaOrder.MembersChanged(1, configuration),
                        ByteBufAllocator.DEFAULT));
    }

    private void hear(List<ReplicaReport> replicas) {
        seen.heard(TestRecords.heartbeat(MetaFixtures.node(3), List.of(), replicas, List.of()));
    }

    private ReplicaStatus learning() {
        LogPosition first = new LogPosition(1, 0);
        return new ReplicaStatus(
                group().raftGroupId(),
                ReplicaStatus.Role.LISTENER,
                1,
                Optional.of(dir(1)),
                first,
                first,
                0,
                0,
                0,
                List.of(),
                Members.NONE,
                0);
    }

    private void reached(MetaState state) {
        meta.reached(state, state.image().orElseThrow().version());
    }

    private PlacementGroup group() {
        return image().placementGroups().get(PG);
    }

    private ClusterImage image() {
        return meta.state().image().orElseThrow();
    }
}
