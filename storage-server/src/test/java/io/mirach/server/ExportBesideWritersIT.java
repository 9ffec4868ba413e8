package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment.Mode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.transfer.VolumeExport;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An exported image is of one instant, or there is none. */
class ExportBesideWritersIT {
    @TempDir static Path folder;

    private static InProcessCluster cluster;
    private static MirachClient client;

    @BeforeAll
    static void start() throws Exception {
        cluster = new InProcessCluster(folder, 3);
        cluster.startAll();
        cluster.init();
        cluster.awaitHealthy();
        client = cluster.client("guest");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void itIsRefusedBesideASharedWriter() {
        create("shared");
        write(attach("shared", Mode.SHARED));

        assertRefused("shared", () -> {});
    }

    @Test
    void itFailsIfASharedWriterComesAndGoesMeanwhile() {
        create("visited");

        assertRefused(
                "visited",
                () -> {
                    AttachedVolume writer = attach("visited", Mode.SHARED);
                    write(writer);
                    writer.detach().join();
                });
    }

    @Test
    void readersComeAndGoMeanwhile() throws Exception {
        create("read");

        export("read", () -> attach("read", Mode.READ_ONLY).detach().join());

        assertThat(folder.resolve("read.raw")).hasSize(8 << 20);
    }

    private static void assertRefused(String volume, Runnable meanwhile) {
        assertThatThrownBy(() -> export(volume, meanwhile))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.VOLUME_IN_USE);
                            assertThat(e.remedy()).contains("snapshot create " + volume + "@");
                        });
        assertThat(folder.resolve(volume + ".raw")).doesNotExist();
    }

    private static void export(String volume, Runnable meanwhile) throws Exception {
        String file = folder.resolve(volume + ".raw").toString();
        var order =
                new VolumeExport.Order(
                        volume, file, Optional.empty(), Optional.empty(), false, false);
        new VolumeExport(order, cluster::admin, new Onlooker(meanwhile)).run(false);
    }

    private static void create(String volume) {
        cluster.admin().createVolume(new CreateVolumeRequest(volume, 8 << 20, 0));
    }

    private static AttachedVolume attach(String volume, Mode mode) {
        return client.attach(volume, mode).orTimeout(60, TimeUnit.SECONDS).join();
    }

    private static void write(AttachedVolume volume) {
        volume.write(0, Unpooled.wrappedBuffer(new byte[4096])).join();
    }
}
