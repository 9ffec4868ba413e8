package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.SnapshotView;
import io.mirach.client.MirachClient;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.S3Server;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Backups and a standby between two clusters, by a real S3 server. One test, since each start takes
 * its time.
 */
class TwoSitesIT {
    private static final String BUCKET = "backups";
    private static final int MIB = 1 << 20;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @TempDir Path temp;

    private final Random random = new Random(1);
    @AutoClose private Site first;
    @AutoClose private Site second;
    @AutoClose private S3Server s3;
    private String store;
    // The first site's key, at the second.
    private Path key;

    @Test
    @Timeout(900)
    void volumesOutliveADamagedStoreAndTheLossOfTheirSite() throws Exception {
        RealClient.requirePythonModules("cryptography, zstandard");
        RealClient.require(S3Server.Kind.chosen().program());
        s3 = new S3Server(S3Server.Kind.chosen(), temp.resolve("s3"));
        first = new Site(temp.resolve("first"));
        second = new Site(temp.resolve("second"));
        s3.start();
        store = s3.makeBucket(BUCKET, false);
        List<CompletableFuture<Path>> starts =
                Stream.of(first, second)
                        .map(
                                site ->
                                        CompletableFuture.supplyAsync(
                                                () -> site.start(s3.credentialsFile())))
                        .toList();
        CompletableFuture.allOf(starts.get(0), starts.get(1)).join();
        Path firstKey = starts.get(0).join();
        Path secondKey = starts.get(1).join();
        key = Files.copy(firstKey, secondKey.resolveSibling(firstKey.getFileName()));
        Files.copy(secondKey, firstKey.resolveSibling(secondKey.getFileName()));
        first.mirach("backup-store add paris " + store);
        second.mirach("backup-store add paris " + store);

        // Two parts, and a hole at the end. They compress well, which spares the slow cipher.
        byte[] content = Arrays.copyOf(noise(17), 24 * MIB);
        for (int at = 0; at < content.length; at += Block.BYTES) {
            Arrays.fill(content, at + 256, at + Block.BYTES, content[at]);
        }
        first.mirach("volume create vm --size 24MiB");
        first.write("vm", 0, content);
        first.mirach("backup schedule vm --to paris --every 3650d --keep 3650d");
        String chain = first.chainOf("vm").id().toString();
        damageIsRefusedAndMended();
        anEmptyMountPointLosesNothing();

        takeOver();
        failBack();

        first.close();
        second.mirach("backup restore paris/vm");
        assertSame(second.read("vm"), content);
        Path image = temp.resolve("vm.raw");
        Command withoutCluster = second.cluster.command(toFile(image));
        s3.variables().forEach(withoutCluster::env);
        second.cluster.killEverything();
        withoutCluster.run(LIMIT);
        assertSame(Files.readAllBytes(image), content);
        Files.delete(image);
        for (String name : objects(chain)) {
            Files.createDirectories(temp.resolve(name).getParent());
            Files.write(temp.resolve(name), get(name));
        }
        Command.of(
                        "/usr/bin/python3",
                        TestCluster.projectDir().resolve("ops/backup/read_backup.py").toString(),
                        temp.resolve(chain).toString(),
                        key.toString(),
                        image.toString())
                .run(LIMIT);
        assertSame(Files.readAllBytes(image), content);
    }

    private void damageIsRefusedAndMended() throws IOException {
        await().until(() -> !first.chainOf("vm").upkeep());
        String secret = Files.readString(key);
        Files.writeString(key, "0".repeat(64));
        assertNothingIsRestored("NO_SUCH_KEY");
        Files.writeString(key, secret);

        List<String> parts = parts(first, "vm");
        assertThat(parts).hasSize(2);
        byte[] one = get(parts.get(0));
        byte[] other = get(parts.get(1));
        put(parts.get(0), other);
        put(parts.get(1), one);
        assertNothingIsRestored("BACKUP_DAMAGED");
        put(parts.get(0), Arrays.copyOf(one, one.length / 2));
        put(parts.get(1), other);
        assertNothingIsRestored("BACKUP_DAMAGED");
        put(parts.get(0), one);
        other[other.length / 2] ^= 1;
        put(parts.get(1), other);
        assertNothingIsRestored("BACKUP_DAMAGED");
        assertThat(first.refused("backup verify vm")).contains("BACKUP_DAMAGED");
        first.mirach("backup create vm");

        assertThat(first.mirach("backup verify vm")).contains("is sound");
    }

    private void anEmptyMountPointLosesNothing() throws IOException {
        Path mount = Files.createDirectory(temp.resolve("mount"));
        first.mirach("backup-store add near " + mount);
        first.mirach("volume create small --size 1MiB");
        first.write("small", 0, noise(1));
        first.mirach("backup schedule small --to near --every 3650d --keep 3650d");
        await().until(() -> !first.chainOf("small").upkeep());

        Path away = Files.move(mount, temp.resolve("away"));
        Files.createDirectory(mount);
        first.mirach("backup prune small --no-wait");
        await().until(() -> first.chainOf("small").upkeepProblem().isPresent());
        assertThat(first.mirach("backup ls")).contains("STORE_FAILED", "remedy");
        assertThat(mount).isEmptyDirectory();
        Files.move(away, mount, StandardCopyOption.REPLACE_EXISTING);
        first.mirach("backup prune small");
        assertThat(first.mirach("backup verify small")).contains("is sound");
    }

    private void assertNothingIsRestored(String code) throws IOException {
        assertThat(second.refused("backup restore paris/vm")).contains(code);
        assertThat(second.admin().volumes())
                .noneMatch(
                        volume ->
                                volume.name().equals("vm")
                                        && volume.state() != Volume.State.DELETING);
        Path folder = Files.createTempDirectory(temp, "image");
        Command.Result refused =
                new Terminal(temp, s3.variables())
                        .attempt(InputStream.nullInputStream(), toFile(folder.resolve("vm.raw")));
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.output()).contains(code);
        assertThat(folder).isEmptyDirectory();
    }

    private void takeOver() {
        first.mirach("volume create db-data --size 32MiB");
        first.mirach("volume create db-log --size 1MiB");
        first.write("db-data", MIB, noise(24));
        first.mirach("backup schedule db-data db-log --to paris --every 10s --keep 1h");
        List<Long> countedAtMs = new CopyOnWriteArrayList<>();
        try (MirachClient guest = first.connect()) {
            count(
                    guest.attach("db-data", Attachment.Mode.READ_WRITE).join(),
                    guest.attach("db-log", Attachment.Mode.READ_WRITE).join(),
                    countedAtMs);
            second.mirach("standby create paris/db-data");
            assertThatThrownBy(() -> second.read("db-log")).hasMessageContaining("standby");
            await().until(() -> countedAtMs.size() > 1);
            long begun = first.chainOf("db-data").lastNumber();
            await().until(
                            () ->
                                    second.backups()
                                                    .standbys()
                                                    .get(0)
                                                    .volumes()
                                                    .get(0)
                                                    .holds()
                                                    .orElseThrow()
                                                    .number()
                                            > begun);
            first.cluster.killEverything();

            assertThat(second.refused("standby promote db-data --lossless")).contains("demote");
            second.mirach("standby clone db-log");
            assertThat(second.mirach("standby promote db-data"))
                    .contains("promoted db-data, db-log");
        }
        int counted = counter("db-log");
        assertThat(counted).isPositive();
        assertThat(counter("db-data") - counted).isBetween(0, 1);
        assertThat(counter("drill-db-log")).isBetween(1, counted);
        System.out.printf(
                "the promotion lost %d ms of writes%n",
                countedAtMs.get(countedAtMs.size() - 1) - countedAtMs.get(counted));
    }

    /** Writes each number to both volumes in turn, until a write fails. */
    private static void count(VolumeIo data, VolumeIo log, List<Long> countedAtMs) {
        int number = countedAtMs.size();
        countedAtMs.add(System.currentTimeMillis());
        data.write(0, Unpooled.copyInt(number))
                .thenCompose(done -> log.write(0, Unpooled.copyInt(number)))
                .thenRunAsync(
                        () -> count(data, log, countedAtMs),
                        CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS));
    }

    private int counter(String volume) {
        return ByteBuffer.wrap(second.read(volume)).getInt();
    }

    private void failBack() {
        second.write("db-data", 20 * MIB, noise(10));
        second.mirach("backup create db-data");
        first.cluster.heal();
        await().until(() -> first.cluster.attempt("status").output().contains("SPLIT_BRAIN"));
        first.write("db-log", 0, noise(1));
        byte[] own = first.read("db-data");

        // It must do without the new chain's whole backup, so the rest is all that it can download.
        await().until(() -> !second.chainOf("db-data").upkeep());
        Map<String, byte[]> hidden = new HashMap<>();
        for (String part : parts(second, "db-data")) {
            if (part.matches(".*/data/0*1-.*")) {
                hidden.put(part, get(part));
                s3.client().deleteObject(delete -> delete.bucket(BUCKET).key(part));
            }
        }
        first.mirach("standby create paris/db-data --fail-back");
        assertThat(parts(second, "db-data").stream().mapToLong(part -> get(part).length).sum())
                .isBetween(10L * MIB, 11L * MIB);
        hidden.forEach(this::put);
        assertThat(first.cluster.attempt("status").output()).doesNotContain("SPLIT_BRAIN");

        second.mirach("standby demote db-data");
        assertThatThrownBy(() -> second.read("db-log")).hasMessageContaining("demoted");
        second.mirach("standby demote db-data --undo");
        byte[] log = noise(1);
        second.write("db-log", 0, log);
        byte[] data = second.read("db-data");
        second.mirach("standby demote db-data");
        assertThat(first.mirach("standby promote db-data --lossless")).contains("nothing is lost");
        assertSame(first.read("db-data"), data);
        assertSame(first.read("db-log"), log);

        String kept =
                first.admin().snapshots("db-data").stream()
                        .map(SnapshotView::name)
                        .filter(name -> name.startsWith("before-failback-"))
                        .findFirst()
                        .orElseThrow();
        first.mirach("volume clone db-data@" + kept + " rescued");
        assertSame(first.read("rescued"), own);
    }

    private String[] toFile(Path image) {
        return "backup restore vm --from %s --keys %s --file %s"
                .formatted(store, key.getParent(), image)
                .split(" ");
    }

    private List<String> parts(Site site, String volume) {
        return objects(site.chainOf(volume).id() + "/data/");
    }

    private List<String> objects(String prefix) {
        return s3.objects(BUCKET).stream()
                .filter(name -> name.startsWith(prefix) && !name.endsWith("/"))
                .sorted()
                .toList();
    }

    private byte[] get(String name) {
        return s3.client().getObjectAsBytes(get -> get.bucket(BUCKET).key(name)).asByteArray();
    }

    private void put(String name, byte[] content) {
        s3.client().putObject(put -> put.bucket(BUCKET).key(name), RequestBody.fromBytes(content));
    }

    private byte[] noise(int sizeMib) {
        byte[] bytes = new byte[sizeMib * MIB];
        random.nextBytes(bytes);
        return bytes;
    }

    private static void assertSame(byte[] actual, byte[] expected) {
        assertThat(Arrays.mismatch(actual, expected)).as("the first wrong byte").isEqualTo(-1);
    }

    private static ConditionFactory await() {
        return TestCluster.awaitByCommand().atMost(LIMIT);
    }
}
