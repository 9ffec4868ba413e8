package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The site has other addresses: no node finds another one where the map has it. */
class RenumberedIT {
    private static final Duration SOON = Duration.ofSeconds(60);

    @TempDir Path folder;

    private static AttachedVolume attach(InProcessCluster cluster, String gateway)
            throws Exception {
        return cluster.client(gateway)
                .attach("vm1", Attachment.Mode.READ_WRITE)
                .get(60, TimeUnit.SECONDS);
    }

    private static void requireFirstByte(AttachedVolume volume, int value) throws Exception {
        ByteBuf read = volume.read(0, 4096).get(60, TimeUnit.SECONDS);
        assertThat(read.getByte(0)).isEqualTo((byte) value);
        read.release();
    }

    /** The map has every node where its configuration has it. */
    private static void awaitMapOf(InProcessCluster cluster) {
        await().atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(
                        () -> {
                            ClusterImage image = cluster.client("map").image();
                            for (int i = 0; i < cluster.size(); i++) {
                                StorageNode node = image.nodes().get(cluster.name(i));
                                assertThat(node.dataDirs())
                                        .extracting(DataDir::raftAddress)
                                        .isEqualTo(List.of(cluster.config(i).raftAddressOf(0)));
                                assertThat(node.httpAddress())
                                        .isEqualTo(cluster.httpAddresses().get(i));
                            }
                        });
    }

    @Test
    void nodesFindEachOtherByTheirConfigurationAndKeepWhatTheyFound() throws Exception {
        // With one that has no replica of the meta group, or of some placement groups.
        try (InProcessCluster cluster =
                new InProcessCluster(folder, 4, 1, VerifyIT::flushedOnClose)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            cluster.admin().createVolume(new CreateVolumeRequest("vm1", 64 << 20, 0));
            AttachedVolume volume = attach(cluster, "gw1");
            volume.write(0, Unpooled.wrappedBuffer(new byte[] {7}, new byte[4095]))
                    .get(60, TimeUnit.SECONDS);
            volume.detach().get(60, TimeUnit.SECONDS);
            for (int i = 0; i < cluster.size(); i++) {
                cluster.stop(i);
            }

            cluster.renumber();
            cluster.startAll();
            cluster.awaitHealthy();
            AttachedVolume again = attach(cluster, "gw2");
            requireFirstByte(again, 7);
            again.detach().get(60, TimeUnit.SECONDS);
            awaitMapOf(cluster);

            // One of them moves alone, and nobody is told.
            cluster.stop(0);
            cluster.renumber(0);
            cluster.start(0);
            awaitMapOf(cluster);
            cluster.awaitHealthy();
            requireFirstByte(attach(cluster, "gw3"), 7);
            assertThat(cluster.failures).isEmpty();
        }
    }
}
