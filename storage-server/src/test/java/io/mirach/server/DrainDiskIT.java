package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.DiskClient;
import io.mirach.admin.DiskDutyRequest;
import io.mirach.admin.DiskView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.VerificationView;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.protocol.MirachException;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes; the meta leader's first disk is emptied onto its second, under writes. */
class DrainDiskIT {
    private static final Duration SOON = Duration.ofSeconds(120);

    private int written;

    @Test
    void replicasMoveWithinANodeWhichThenServesWithoutTheDisk(@TempDir Path folder)
            throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(folder, 3, 2)) {
            cluster.startAll();
            cluster.admin().initCluster(new InitRequest(cluster.httpAddresses(), 3));
            InProcessCluster.useWideVolumes(cluster.admin());
            cluster.awaitHealthy();
            cluster.admin().createVolume(new CreateVolumeRequest("v", 64L << 20, 1 << 20));
            AttachedVolume volume =
                    cluster.client("gw1")
                            .attach("v", Attachment.Mode.READ_WRITE)
                            .get(60, TimeUnit.SECONDS);
            String node = cluster.admin().status().metaLeader().orElseThrow();
            DiskClient disks = new DiskClient(cluster.admin());
            DiskView first = disks.of(node).get(0);
            assertThat(first.replicas()).isEqualTo(3);

            disks.setDuty(node, first.id().orElseThrow(), new DiskDutyRequest(true));
            // The meta leader changes on the way. A write that fails throws another exception.
            await().atMost(SOON)
                    .pollInSameThread()
                    .ignoreException(MirachException.class)
                    .until(
                            () -> {
                                write(volume);
                                return disks.of(node).get(0).replicas() == 0;
                            });
            cluster.awaitHealthy();
            disks.remove(node, first.id().orElseThrow());
            cluster.awaitHealthy();
            assertThat(disks.of(node))
                    .filteredOn(disk -> disk.id().isPresent())
                    .extracting(DiskView::replicas)
                    .containsExactly(4);
            assertThat(VerifyIT.verified(cluster, 1).verdict())
                    .isEqualTo(VerificationView.Verdict.EQUAL);

            cluster.stop((cluster.indexOf(node) + 1) % 3);
            write(volume);
            assertThat(cluster.failures).isEmpty();
        }
    }

    private void write(AttachedVolume volume) throws Exception {
        volume.write(
                        (++written % 64L) << 20,
                        Unpooled.wrappedBuffer(new byte[4096]).setInt(0, written))
                .get(60, TimeUnit.SECONDS);
    }
}
