package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.DiskClient;
import io.mirach.admin.DiskView;
import io.mirach.admin.InitRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node loses its disks in one way after the other. */
class FailingDiskIT {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final int EXTENT_BYTES = 1 << 20;
    private static final int EXTENTS = 8;

    @TempDir Path folder;

    @Test
    void aDiskCostsItsOwnReplicasAndTheLastOneEndsTheNode() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(folder, 3, 2)) {
            cluster.startAll();
            cluster.admin().initCluster(new InitRequest(cluster.httpAddresses(), 3));
            InProcessCluster.useWideVolumes(cluster.admin());
            cluster.awaitHealthy();
            cluster.admin()
                    .createVolume(
                            new CreateVolumeRequest(
                                    "v", (long) EXTENTS * EXTENT_BYTES, EXTENT_BYTES));
            AttachedVolume volume =
                    cluster.client("gw1")
                            .attach("v", Attachment.Mode.READ_WRITE)
                            .get(60, TimeUnit.SECONDS);
            exchange(volume, 0, 1);
            // The first has the replica of the meta group.
            Path first = cluster.config(0).dataDirs().get(0);
            Path second = cluster.config(0).dataDirs().get(1);
            Path aside = folder.resolve("aside");

            cluster.stop(0);
            Files.move(first, aside);
            cluster.start(0);
            awaitFirst(cluster, DiskView.State.MISSING, "none of the");
            Files.move(first, folder.resolve("covered"));
            Files.move(aside, first);
            awaitFirst(cluster, DiskView.State.SERVING, "");

            Files.move(first, aside);
            exchange(volume, 1, 2);
            awaitFirst(cluster, DiskView.State.FAILED, "");
            exchange(volume, 2, 3);

            cluster.stop(0);
            Path damaged = Files.createDirectories(first.resolve("store"));
            Files.copy(aside.resolve("mirach-dir.json"), first.resolve("mirach-dir.json"));
            Files.writeString(damaged.resolve("CURRENT"), "MANIFEST-0");
            cluster.start(0);
            awaitFirst(cluster, DiskView.State.FAILED, "MANIFEST-0");
            exchange(volume, 3, 4);
            assertThat(cluster.failures).isEmpty();

            Files.move(second, folder.resolve("last"));
            await().atMost(SOON).until(() -> !cluster.failures.isEmpty());
            assertThat(cluster.failures).singleElement().asString().endsWith(" in " + second);
            exchange(volume, 4, 5);
        }
    }

    /** Until the node says so of its first disk, and serves with the second. */
    private static void awaitFirst(InProcessCluster cluster, DiskView.State state, String reason) {
        await().atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(
                        () -> {
                            List<DiskView> disks =
                                    new DiskClient(cluster.admin(0)).of(cluster.name(0));
                            assertThat(disks)
                                    .map(disk -> Path.of(disk.path()))
                                    .isEqualTo(cluster.config(0).dataDirs());
                            assertThat(disks)
                                    .map(DiskView::state)
                                    .containsExactly(state, DiskView.State.SERVING);
                            assertThat(disks.get(0).reason()).contains(reason);
                        });
    }

    private static void exchange(AttachedVolume volume, int expected, int next) throws Exception {
        for (long extent = 0; extent < EXTENTS; extent++) {
            ByteBuf read = volume.read(extent * EXTENT_BYTES, 4096).get(60, TimeUnit.SECONDS);
            int found = read.readInt();
            read.release();
            assertThat(found).isEqualTo(expected);
            volume.write(
                            extent * EXTENT_BYTES,
                            Unpooled.wrappedBuffer(new byte[4096]).setInt(0, next))
                    .get(60, TimeUnit.SECONDS);
        }
    }
}
