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
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/** An open cluster as one of two sites: its commands, and the content of its volumes. */
final class Site implements AutoCloseable {
    private static final int STEP_BYTES = 1 << 20;

    final TestCluster cluster;

    Site(Path folder) throws IOException {
        cluster = new TestCluster(Files.createDirectory(folder));
    }

    /** With credentials for the store paris. Returns the file of its key. */
    Path start(Path credentials) {
        Path keys = cluster.dir().resolve("keys");
        cluster.start(
                "backups: {keys: %s, stores: {paris: {credentials-file: %s}}}"
                        .formatted(keys, credentials));
        String key =
                mirach("key create --keys " + keys)
                        .replaceFirst("(?s).*(file-[0-9a-f]{32}).*", "$1");
        TestCluster.awaitByCommand()
                .atMost(TestCluster.START_LIMIT)
                .until(() -> !backups().summary().workers().isEmpty());
        Path safe = cluster.dir().resolve("safe");
        Command.of("cp", "-a", keys.toString(), safe.toString()).run(TestCluster.START_LIMIT);
        mirach("key check " + key + " --keys " + safe);
        return keys.resolve(key + ".key");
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
        return cluster.admin();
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
                                cluster.processes().endpoints(),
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
    public void close() throws IOException {
        if (Files.exists(cluster.dir())) {
            cluster.close();
            Command.of("rm", "-r", cluster.dir().toString()).run(TestCluster.START_LIMIT);
        }
    }
}
