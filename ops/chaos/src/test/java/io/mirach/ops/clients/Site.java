package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.ChainView;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.model.Attachment;
import io.mirach.protocol.HttpEndpoint;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A dev cluster as one of two sites: its commands, and the content of its volumes. */
final class Site implements AutoCloseable {
    private static final int STEP_BYTES = 1 << 20;

    final DevCluster cluster = DevCluster.unstarted();

    /** With credentials for the store paris. Returns the file of its key, if it names one. */
    Optional<Path> start(Path credentials) {
        String said = cluster.startAll("--size", "16MiB");
        try {
            // The file ends with the section 'backups'.
            Files.writeString(
                    cluster.dir().resolve("gateway.yaml"),
                    "  stores: {paris: {credentials-file: " + credentials + "}}\n",
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        cluster.restartGateway();
        return said.lines()
                .filter(line -> line.endsWith(".key"))
                .map(line -> Path.of(line.strip()))
                .findFirst();
    }

    /** It must succeed. Prints how long it took. */
    String mirach(String line) {
        long startNanos = System.nanoTime();
        String said = cluster.mirach(line.split(" "));
        System.out.printf(
                "%5d ms: mirach %s%n", (System.nanoTime() - startNanos) / 1_000_000, line);
        return said;
    }

    String refused(String line) {
        Command.Result result = cluster.attempt(line.split(" "));
        assertThat(result.exitCode()).as(result.output()).isNotZero();
        return result.output();
    }

    AdminClient admin() {
        return new AdminClient(HttpEndpoint.parseList(cluster.endpoints()));
    }

    BackupClient backups() {
        return new BackupClient(admin());
    }

    ChainView chainOf(String volume) {
        return backups().chains().stream()
                .filter(
                        chain ->
                                chain.volume().equals(volume)
                                        && chain.state() == ChainView.State.SCHEDULED)
                .findFirst()
                .orElseThrow();
    }

    /** Always as the same guest, which so resumes its attachments after a crash. */
    MirachClient connect() {
        return MirachClients.connect(
                        MirachClientConfig.of(
                                List.of(cluster.endpoints().split(",")),
                                "guest",
                                "host",
                                new UUID(1, 1).toString()))
                .join();
    }

    void write(String name, long offsetBytes, byte[] bytes) {
        try (MirachClient client = connect()) {
            AttachedVolume volume = client.attach(name, Attachment.Mode.READ_WRITE).join();
            volume.write(offsetBytes, Unpooled.wrappedBuffer(bytes)).join();
            volume.detach().join();
        }
    }

    byte[] read(String name) {
        try (MirachClient client = connect()) {
            AttachedVolume volume = client.attach(name, Attachment.Mode.READ_WRITE).join();
            byte[] bytes = new byte[Math.toIntExact(volume.sizeBytes())];
            for (int at = 0; at < bytes.length; at += STEP_BYTES) {
                volume.read(at, STEP_BYTES).join().readBytes(bytes, at, STEP_BYTES).release();
            }
            volume.detach().join();
            return bytes;
        }
    }

    /** Kills it, and deletes all its files. */
    @Override
    public void close() {
        if (Files.exists(cluster.dir())) {
            cluster.close();
        }
    }
}
