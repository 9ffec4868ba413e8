package io.mirach.ops.csi;

import static io.mirach.ops.csi.CsiCaller.EXT4;
import static io.mirach.ops.csi.CsiCaller.MIB;
import static io.mirach.ops.csi.CsiCaller.creation;
import static io.mirach.ops.csi.CsiCaller.deletion;
import static io.mirach.ops.csi.CsiCaller.source;
import static io.mirach.ops.csi.CsiCaller.withdrawal;
import static io.mirach.ops.csi.CsiCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliClock;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.model.Attachment;
import io.mirach.ops.csi.controller.Cluster;
import io.mirach.ops.csi.controller.Upkeep;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.protocol.HttpEndpoint;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** What the controller tells a node before that decides whether to format a volume. */
record UsedClaims(CsiCluster cluster, CsiCaller csi, NodeId node) {
    void check() {
        String volume = csi.create(creation("used", 8 * MIB)).getVolumeId();
        String early = cloneOf(volume, "early");
        assertThat(isUsed(volume)).isFalse();
        assertThat(isUsed(early)).isFalse();

        AdminClient driver = cluster.client(cluster.token("used", "k8s"));
        write(volume);
        String late = cloneOf(volume, "late");
        assertThat(isUsed(late)).as("its data is in its parent").isTrue();
        assertThat(isUsed(volume)).isTrue();
        assertThat(cluster.root().volume(volume).labels().has("csi-used")).isTrue();

        // It is never published between its first write and the loss of all its blocks.
        String lost = csi.create(creation("all lost", 8 * MIB)).getVolumeId();
        write(lost);
        new Upkeep(new Cluster(() -> driver), CliClock.system()).run();
        change(lost, open -> open.discard(0, 8 * MIB));
        await().atMost(LIMIT).until(() -> allocatedBytes(lost) == 0);
        assertThat(isUsed(lost)).isTrue();

        csi.call(deletion(volume));
        assertThat(isUsed(late)).as("its parent is deleted").isTrue();
        List.of(early, late, lost).forEach(each -> csi.call(deletion(each)));
    }

    private String cloneOf(String volume, String name) {
        return csi.create(creation(name, 0).setVolumeContentSource(source(volume))).getVolumeId();
    }

    private boolean isUsed(String volume) {
        String used = csi.publish(volume, node, EXT4).get("used");
        csi.call(withdrawal(volume, node));
        assertThat(used).isIn("true", "false");
        return used.equals("true");
    }

    private long allocatedBytes(String volume) {
        return cluster.root().volume(volume).allocatedBytes().orElse(-1);
    }

    private void write(String volume) {
        change(volume, open -> open.write(5 * MIB, Unpooled.wrappedBuffer(new byte[] {1})));
        await().atMost(LIMIT).until(() -> allocatedBytes(volume) > 0);
    }

    private void change(String volume, Function<AttachedVolume, CompletableFuture<?>> request) {
        String secret = UUID.randomUUID().toString();
        AdminClient user =
                cluster.client(cluster.asRoot(3, "token create " + secret + " --role admin"));
        List<String> endpoints = user.endpoints().stream().map(HttpEndpoint::toString).toList();
        MirachClientConfig config =
                MirachClientConfig.of(endpoints, "writer", "here", secret).with(user.credentials());
        try (MirachClient client = MirachClients.connect(config).join()) {
            AttachedVolume open = client.attach(volume, Attachment.Mode.READ_WRITE).join();
            request.apply(open).join();
            open.detach().join();
        }
    }
}
