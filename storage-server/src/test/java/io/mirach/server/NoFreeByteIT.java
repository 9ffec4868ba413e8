package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.InitRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another program fills the only disk of a node, again and again. Needs root. */
class NoFreeByteIT {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final long BALLAST_BYTES = 64 << 20;

    @TempDir Path folder;
    private Path disk;

    @Test
    void theNodeServesAgainWithAndWithoutABallast() throws Exception {
        disk = Files.createDirectory(folder.resolve("node-1-dir-1"));
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=1g", "disk", disk.toString()));
        File ballast = disk.resolve("mirach-ballast").toFile();
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.startAll();
            cluster.admin().initCluster(new InitRequest(cluster.httpAddresses(), 3));
            InProcessCluster.useWideVolumes(cluster.admin());
            cluster.awaitHealthy();
            cluster.admin().createVolume(new CreateVolumeRequest("v", 1 << 20, 1 << 20));
            AttachedVolume volume =
                    cluster.client("gw")
                            .attach("v", Attachment.Mode.READ_WRITE)
                            .get(60, TimeUnit.SECONDS);
            volume.write(0, Unpooled.wrappedBuffer(new byte[4096]).setInt(0, 7))
                    .get(60, TimeUnit.SECONDS);
            await().atMost(SOON).until(() -> ballast.length() == BALLAST_BYTES);

            // The elections make the running node write.
            fill();
            cluster.stop(1);
            cluster.stop(2);
            cluster.start(1);
            await().atMost(SOON).until(() -> ballast.length() < BALLAST_BYTES);
            requireReadable(volume);

            cluster.stop(0);
            fill();
            cluster.start(0);
            assertThat(ballast).isEmpty();

            cluster.stop(0);
            Path unflushedMove = segments().resolve(Long.toString(1L << 62));
            Files.delete(disk.resolve("other"));
            Files.write(unflushedMove, new byte[32 << 20]);
            fill();
            cluster.start(0);
            assertThat(unflushedMove).doesNotExist();
            requireReadable(volume);

            Files.delete(disk.resolve("other"));
            await().atMost(SOON).until(() -> ballast.length() == BALLAST_BYTES);
            assertThat(cluster.failures).isEmpty();
        } finally {
            run("umount", "-l", disk.toString());
        }
    }

    private Path segments() throws IOException {
        try (Stream<Path> groups = Files.list(disk.resolve("store/segments"))) {
            return groups.findFirst().orElseThrow();
        }
    }

    private void fill() throws IOException {
        byte[] bytes = new byte[1 << 20];
        try (OutputStream other =
                Files.newOutputStream(
                        disk.resolve("other"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND)) {
            assertThatIOException()
                    .isThrownBy(
                            () -> {
                                while (true) {
                                    other.write(bytes);
                                }
                            });
        }
    }

    private static void requireReadable(AttachedVolume volume) throws Exception {
        ByteBuf read = volume.read(0, 4096).get(90, TimeUnit.SECONDS);
        int found = read.readInt();
        read.release();
        assertThat(found).isEqualTo(7);
    }

    private static boolean run(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(List.of(command)).start().waitFor() == 0;
    }
}
