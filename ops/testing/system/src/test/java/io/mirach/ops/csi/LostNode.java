package io.mirach.ops.csi;

import static io.mirach.ops.csi.CsiCaller.EXT4;
import static io.mirach.ops.csi.CsiCaller.MIB;
import static io.mirach.ops.csi.CsiCaller.creation;
import static io.mirach.ops.csi.CsiCaller.withdrawal;
import static io.mirach.ops.csi.CsiCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.GatewayView;
import io.mirach.admin.access.AccessClient;
import io.mirach.cli.CliClock;
import io.mirach.ops.clients.Command;
import io.mirach.ops.csi.controller.Cluster;
import io.mirach.ops.csi.controller.Upkeep;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.raft.LoopbackPorts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** A node whose gateway dies while it holds a volume. */
final class LostNode {
    private final CsiCluster cluster;
    private final CsiCaller csi;
    private final NodeId node;
    private final int port = LoopbackPorts.findFree(1);
    private String volume;

    LostNode(CsiCluster cluster, CsiCaller csi) {
        this.cluster = cluster;
        this.csi = csi;
        this.node = NodeId.of("lost", cluster.folder.resolve("lost"));
    }

    void dieWithAVolume() {
        Command.Running gateway = cluster.startGateway("lost", port);
        csi.enrol(node);
        volume = csi.create(creation("left behind", 8 * MIB)).getVolumeId();
        csi.publish(volume, node, EXT4);
        gateway.process().destroyForcibly().onExit().join();
    }

    void checkUpkeep() {
        AtomicLong nowNanos = new AtomicLong();
        CliClock clock =
                new CliClock() {
                    @Override
                    public long nanoTime() {
                        return nowNanos.get();
                    }

                    @Override
                    public long currentTimeMs() {
                        throw new UnsupportedOperationException();
                    }

                    @Override
                    public void pause(Duration time) {
                        throw new UnsupportedOperationException();
                    }
                };
        Supplier<List<GatewayView.State>> state =
                () ->
                        cluster.root().gateways().stream()
                                .filter(each -> each.name().equals(node.gateway()))
                                .map(GatewayView::state)
                                .toList();
        await().atMost(LIMIT).until(() -> state.get().contains(GatewayView.State.DOWN));

        AdminClient client = cluster.client(cluster.token("upkeep", "k8s"));
        long endMs = new AccessClient(client).session().expiresAtMs();
        Upkeep early = new Upkeep(new Cluster(() -> client), clock);
        early.run();
        await().atMost(LIMIT).until(() -> new AccessClient(client).session().expiresAtMs() > endMs);
        nowNanos.addAndGet(Duration.ofDays(8).toNanos());
        early.run();
        assertThat(state.get()).as("it holds a volume").hasSize(1);

        csi.call(withdrawal(volume, node));
        Upkeep upkeep = new Upkeep(new Cluster(() -> client), clock);
        for (int days : List.of(0, 6)) {
            nowNanos.addAndGet(Duration.ofDays(days).toNanos());
            upkeep.run();
            assertThat(state.get()).hasSize(1);
        }
        nowNanos.addAndGet(Duration.ofDays(1).toNanos());
        upkeep.run();
        assertThat(state.get()).isEmpty();

        cluster.startGateway("lost", port);
        csi.enrol(node);
        assertThat(state.get()).as("the node is back").hasSize(1);
    }
}
