package io.mirach.client.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.GroupTable;
import io.mirach.model.NodeDuty;
import io.mirach.model.NodeTable;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.ScrubTimes;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.LeadsCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests first go to a former leader whose disk hangs, and that gives no hint. */
@Tag("slow")
class LeaderRouterTest {
    private static final PlacementGroupId GROUP = new PlacementGroupId(1);
    private static final UUID FORMER = new UUID(0, 1);
    private static final UUID LEADER = new UUID(0, 2);

    private record Request(Opcode opcode, long backlogBytes) implements RoutedRequest {
        @Override
        public ByteBuf encode() {
            return Unpooled.EMPTY_BUFFER;
        }
    }

    private static final class Nodes extends NodeConnections {
        private final Supplier<CompletableFuture<ByteBuf>> ofFormer;

        Nodes(EventLoops loops, Supplier<CompletableFuture<ByteBuf>> ofFormer) {
            super(loops, TransportConfig.DEFAULT, "test", Optional::empty);
            this.ofFormer = ofFormer;
        }

        @Override
        public CompletableFuture<ByteBuf> request(
                String address,
                Opcode opcode,
                ByteBuf body,
                Duration timeout,
                Supplier<Optional<MirachException>> abandoned) {
            body.release();
            if (address.startsWith("leader:")) {
                return CompletableFuture.completedFuture(LeadsCodec.encode(LEADER));
            }
            return opcode == Opcode.LEADS || opcode == Opcode.LEADS_META
                    ? refusal(ErrorCode.NOT_LEADER)
                    : ofFormer.get();
        }
    }

    @AutoClose private final EventLoops loops = EventLoops.start("test", 1);

    private static CompletableFuture<ByteBuf> refusal(ErrorCode code) {
        return CompletableFuture.failedFuture(new MirachException(code, "made to fail"));
    }

    private static StorageNode node(String name, UUID dataDir) {
        List<DataDir> dirs = List.of(new DataDir(dataDir, name + ":1"));
        return new StorageNode(
                name, dirs, name + ":2", name + ":3", "z", "", Map.of(), NodeDuty.FULL);
    }

    static ClusterImage image() {
        ReplicaSet replicas =
                new ReplicaSet(
                        1,
                        List.of(new Replica("former", FORMER), new Replica("leader", LEADER)),
                        Optional.empty());
        PlacementGroup group =
                new PlacementGroup(
                        GROUP,
                        new UUID(0, 7),
                        replicas,
                        FORMER,
                        PlacementGroup.State.ACTIVE,
                        ScrubTimes.NEVER,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        return new ClusterImage(
                1,
                new UUID(0, 8),
                new UUID(0, 9),
                replicas,
                NodeTable.of(
                        Map.of("former", node("former", FORMER), "leader", node("leader", LEADER))),
                GroupTable.of(Map.of(GROUP, group)),
                VolumeTable.of(Map.of()),
                AccessTable.of(Map.of()),
                Map.of(),
                Map.of(),
                Optional.empty());
    }

    private ClusterRouting routing(Nodes nodes) {
        ClusterImage image = image();
        return new ClusterRouting(() -> image, nodes, loops.next(), RoutingConfig.DEFAULT);
    }

    private void awaitAnswer(Opcode opcode, Supplier<CompletableFuture<ByteBuf>> ofFormer) {
        try (Nodes nodes = new Nodes(loops, ofFormer)) {
            CompletableFuture<ByteBuf> reply =
                    routing(nodes)
                            .placementGroup(GROUP)
                            .call(new Request(opcode, 0), LeaderRouter.FOREVER);
            await().until(reply::isDone);
            reply.join().release();
        }
    }

    @Test
    void anUnansweredBlockStatusGoesToTheNewLeader() {
        awaitAnswer(Opcode.BLOCK_STATUS, CompletableFuture::new);
    }

    @Test
    void aWriteThatMeetsOnlyBackPressureGoesToTheNewLeader() {
        awaitAnswer(Opcode.WRITE, () -> refusal(ErrorCode.BACK_PRESSURED));
    }

    @Test
    void anUnansweredOrderGoesToTheNewLeader() {
        awaitAnswer(Opcode.GROUP_ORDER, CompletableFuture::new);
    }

    @Test
    void anUnansweredAttachGoesToTheNewMetaLeader() {
        try (Nodes nodes = new Nodes(loops, CompletableFuture::new)) {
            CompletableFuture<ByteBuf> reply =
                    routing(nodes).meta().call(new Request(Opcode.ATTACH, 0), LeaderRouter.FOREVER);
            await().until(reply::isDone);
            reply.join().release();
        }
    }

    @Test
    void aQuietVolumeDoesNotQueueBehindTheRefusedWritesOfABusyOne() {
        Thread test = Thread.currentThread();
        AtomicBoolean isQuiet = new AtomicBoolean();
        // The busy volume's writes are sent again by the event loop.
        Supplier<CompletableFuture<ByteBuf>> node =
                () ->
                        isQuiet.get() && Thread.currentThread().equals(test)
                                ? CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER)
                                : refusal(ErrorCode.BACK_PRESSURED);
        try (Nodes nodes = new Nodes(loops, node)) {
            LeaderRouter router = routing(nodes).placementGroup(GROUP);
            for (int i = 0; i < 32; i++) {
                router.call(new Request(Opcode.WRITE, 32 << 20), LeaderRouter.FOREVER);
            }
            isQuiet.set(true);

            assertThat(router.call(new Request(Opcode.WRITE, 4096), LeaderRouter.FOREVER))
                    .isCompleted();
        }
    }
}
