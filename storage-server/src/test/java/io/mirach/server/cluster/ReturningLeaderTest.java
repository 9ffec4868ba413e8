package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A node leads the meta group again, and still has what it heard the last time. */
class ReturningLeaderTest {
    private final EventLoops loops = EventLoops.start("test", 1);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private final DirectMetaLog log = new DirectMetaLog(MetaFixtures.serving(), state -> {});
    private final ClusterMap map = new ClusterMap(log.state().image().orElseThrow(), loops.next());
    private final ClusterRouting routing =
            new ClusterRouting(map::image, connections, loops.next(), RoutingConfig.DEFAULT);
    private long nanos;
    private final NodeObservations observations = new NodeObservations(() -> nanos, () -> 3);
    private final MetaGroup meta = new MetaGroup(() -> Optional.of(log), routing);
    private final ClusterService service =
            new ClusterService(
                    MetaFixtures.node(1),
                    map,
                    meta,
                    observations,
                    new AttachmentTerms(Duration.ofSeconds(30), () -> nanos),
                    Clock.systemUTC());

    @AfterEach
    void end() {
        connections.close();
        loops.close();
    }

    @Test
    void tellsNobodyThatOthersWereSilentMeanwhile() {
        String other = MetaFixtures.node(2).name();
        assertThat(beat(2).join().lastSeenMs()).containsKey(other);
        nanos += Duration.ofMinutes(1).toNanos();
        log.ready = new CompletableFuture<>();

        CompletableFuture<HeartbeatReply> reply = beat(1);
        observations.begin();
        log.ready.complete(null);

        assertThat(reply.join().lastSeenMs()).doesNotContainKey(other);
    }

    /** Whoever says so elsewhere may run on a copy of its data dirs, as in a cloned VM. */
    @Test
    void givesANodeAnotherAddressOnlyAfterListeningForItAtTheOldOne() {
        StorageNode known = MetaFixtures.node(2);
        StorageNode elsewhere = MetaFixtures.movedNode(2);
        meta.reached(log.state(), 0);
        meta.begun(log.term);
        beat(known).join();
        nanos += Duration.ofMinutes(1).toNanos();
        log.term += 2;
        log.ready = new CompletableFuture<>();

        assertThat(beat(elsewhere)).isNotDone();
        assertThat(log.logged).isEmpty();

        observations.begin();
        meta.begun(log.term);
        nanos += Duration.ofMinutes(1).toNanos();
        assertThat(beat(elsewhere)).isNotDone();
        assertThat(log.logged).containsExactly(new NodeCommand.RelocateNode(elsewhere));
    }

    @Test
    void refusesAndReportsAReleaseBelowLevelSix() {
        meta.reached(log.state(), 0);
        ByteBuf ofLevel0 =
                JsonBody.encode(
                        Map.of(
                                "node",
                                MetaFixtures.node(2),
                                "dirs",
                                List.of(),
                                "replicas",
                                List.of()),
                        ByteBufAllocator.DEFAULT);
        RequestHandler handler = service.handlers(null).get(Opcode.HEARTBEAT);

        assertThatThrownBy(() -> handler.handle(Caller.anyone(""), ofLevel0))
                .hasMessageContaining("'node-2' runs a release of level 0");

        assertThat(ofLevel0.refCnt()).isZero();
        assertThat(service.upgrade().reasons()).hasSize(1);
    }

    @Test
    void confirmsNoMapUntilTheMigrationHasEnded() {
        meta.reached(MetaFixtures.secured(5, false), 0);
        assertThat(beat(1).join().confirmsMap()).isFalse();

        meta.reached(log.state(), 0);
        assertThat(beat(1).join().confirmsMap()).isTrue();
    }

    private CompletableFuture<HeartbeatReply> beat(int node) {
        return beat(MetaFixtures.node(node));
    }

    private CompletableFuture<HeartbeatReply> beat(StorageNode node) {
        return service.heartbeat(TestRecords.heartbeat(node, List.of(), List.of(), List.of()));
    }
}
