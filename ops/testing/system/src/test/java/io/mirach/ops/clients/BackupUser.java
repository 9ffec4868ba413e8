package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.OpenSnapshot;
import io.mirach.model.Attachment;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.HttpEndpoint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Writes to volumes and runs commands on the files of a folder. */
final class BackupUser implements AutoCloseable {
    private final TestCluster cluster;
    private final Path folder;
    private final MirachClient client;

    BackupUser(TestCluster cluster, Path folder) {
        this.cluster = cluster;
        this.folder = folder;
        this.client =
                MirachClients.connect(
                                MirachClientConfig.of(
                                        List.of(cluster.endpoints().split(",")),
                                        "backup-user",
                                        "host",
                                        "secret"))
                        .join();
    }

    AdminClient admin() {
        return new AdminClient(HttpEndpoint.parseList(cluster.endpoints()));
    }

    /** Words that begin with {@code ./} are files of the folder. */
    Command.Result attempt(String line, InputStream input) {
        String[] words =
                Stream.of(line.split(" "))
                        .map(word -> word.startsWith("./") ? folder.resolve(word).toString() : word)
                        .toArray(String[]::new);
        return cluster.attempt(input, words);
    }

    String run(String line) {
        Command.Result result = attempt(line, InputStream.nullInputStream());
        assertThat(result.exitCode()).as("%s: %s", line, result.output()).isZero();
        return result.output();
    }

    /** Fills one MiB with bytes of its own, and takes the snapshot. */
    void writeAndTake(String snapshot, long atMebibytes) {
        SnapshotName name = SnapshotName.parse(snapshot).orElseThrow();
        byte[] data = new byte[1 << 20];
        new Random(snapshot.hashCode()).nextBytes(data);
        AttachedVolume volume = client.attach(name.volume(), Attachment.Mode.READ_WRITE).join();
        volume.write(atMebibytes << 20, Unpooled.wrappedBuffer(data)).join();
        volume.detach().join();
        admin().createSnapshot(name.volume(), new CreateSnapshotRequest(name.name()));
    }

    void assertEqual(String snapshot, String other) {
        assertThat(Arrays.mismatch(content(snapshot), content(other)))
                .as("first byte in which %s and %s differ", snapshot, other)
                .isEqualTo(-1);
    }

    private byte[] content(String name) {
        try (OpenSnapshot snapshot =
                client.openSnapshot(SnapshotName.parse(name).orElseThrow()).join()) {
            ByteBuf bytes = snapshot.read(0, (int) snapshot.sizeBytes()).join();
            try {
                return ByteBufUtil.getBytes(bytes);
            } finally {
                bytes.release();
            }
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
