package io.mirach.server.reconcile;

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
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.TestRecords;
import io.mirach.server.chunk.AddressedOrder;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.observation.LoneReplicas;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.VolumeStep;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Steps that were planned before a placement group's recovery, and go on after it. */
@Timeout(60)
class VolumeStepsTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);

    private record Sent(AddressedOrder order, CompletableFuture<ByteBuf> reply) {}

    @AutoClose private final EventLoops loops = EventLoops.start("test", 1);
    private final BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
    private final DirectMetaLog log =
            new DirectMetaLog(MetaFixtures.after(MetaFixtures.form()), state -> {});
    private MetaGroup meta;
    private VolumeSteps steps;
    private VolumeId id;
    private Optional<ClusterImage> laggingMap = Optional.empty();

    @BeforeEach
    void createVolume() {
        NodeConnections nodes =
                new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty) {
                    @Override
                    public CompletableFuture<ByteBuf> request(
                            String address,
                            Opcode opcode,
                            ByteBuf body,
                            Duration timeout,
                            Supplier<Optional<MirachException>> abandoned) {
                        CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
                        sent.add(new Sent(AddressedOrder.decode(body), reply));
                        return reply;
                    }
                };
        ClusterRouting routing =
                new ClusterRouting(this::image, nodes, loops.next(), RoutingConfig.DEFAULT);
        meta = new MetaGroup(() -> Optional.of(log), routing);
        steps =
                new VolumeSteps(
                        () -> laggingMap.orElseGet(this::image),
                        meta,
                        routing,
                        new LoneReplicas(new NodeObservations(() -> 0, () -> 3)));
        var dirs = LevelCommand.dataDirs(image().nodes().values());
        log.log(new LevelCommand.Raising(ClusterLevel.OLDEST_SERVING, dirs)).orThrow();
        log.log(new LevelCommand.Raised(ClusterLevel.OLDEST_SERVING, dirs)).orThrow();
        meta.reached(log.state(), 1);
        log(new GroupCommand.ActivateGroup(PG));
        var slots = Collections.nCopies(Slot.COUNT, PG);
        id = new VolumeId(log(TestRecords.createVolume("vm1", 4 << 20, 64 << 10, slots, 0, false)));
    }

    @Test
    void anOpeningCountsOnlyForTheRaftGroupThatGotIt() throws InterruptedException {
        UUID lost = group().raftGroupId();
        CompletableFuture<Void> before = steps.openVolume(new VolumeStep.OpenVolume(volume()));
        Sent first = sent.take();
        assertThat(first.order().raftGroupId()).contains(lost);
        recover();
        first.reply().complete(Unpooled.EMPTY_BUFFER);
        assertThatThrownBy(before::join).hasMessageContaining("was recovered");
        assertThat(volume().state()).isEqualTo(Volume.State.CREATING);

        CompletableFuture<Void> after = steps.openVolume(new VolumeStep.OpenVolume(volume()));
        Sent second = sent.take();
        assertThat(second.order().raftGroupId()).contains(group().raftGroupId());
        second.reply().complete(Unpooled.EMPTY_BUFFER);
        after.join();
        assertThat(volume().state()).isEqualTo(Volume.State.AVAILABLE);
    }

    @Test
    void anOpeningIsRefusedAfterARecoveryThatTheMapDoesNotShowYet() throws InterruptedException {
        CompletableFuture<Void> before = steps.openVolume(new VolumeStep.OpenVolume(volume()));
        Sent first = sent.take();
        laggingMap = Optional.of(image());
        recover();
        first.reply().complete(Unpooled.EMPTY_BUFFER);
        assertThatThrownBy(before::join).hasMessageContaining("was recovered");
        assertThat(volume().state()).isEqualTo(Volume.State.CREATING);

        laggingMap = Optional.empty();
        CompletableFuture<Void> after = steps.openVolume(new VolumeStep.OpenVolume(volume()));
        sent.take().reply().complete(Unpooled.EMPTY_BUFFER);
        after.join();
        assertThat(volume().state()).isEqualTo(Volume.State.AVAILABLE);
    }

    @Test
    void aSealThatWasPlannedBeforeARecoveryIsNotSentAfterIt() {
        log(new VolumeCommand.VolumeOpened(id));
        log(new SnapshotCommand.CreateSnapshot(id, "s", 0, false));
        var planned = new VolumeStep.SealHead(volume(), volume().sealing().orElseThrow());
        recover();
        assertThat(steps.sealHead(planned)).isCompletedExceptionally();
        assertThat(sent).isEmpty();
    }

    private void recover() {
        PlacementGroup group = group();
        UUID next = new UUID(9, 9);
        log(
                new GroupCommand.RecoverGroup(
                        PG,
                        group.raftGroupId(),
                        group.replicaSet().version(),
                        group.replicaSet().replicas().get(0),
                        next,
                        1,
                        1,
                        2));
        log(new GroupCommand.GroupRecovered(PG, next));
    }

    private long log(MetaCommand command) {
        return meta.propose(command).join().orThrow().id();
    }

    private ClusterImage image() {
        return log.state().image().orElseThrow();
    }

    private PlacementGroup group() {
        return image().placementGroups().get(PG);
    }

    private Volume volume() {
        return image().volumes().get(id);
    }
}
