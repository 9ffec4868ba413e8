package io.mirach.ops.clients;

import static io.mirach.ops.clients.TestCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.AdminClient;
import io.mirach.model.SnapshotName;
import java.io.ByteArrayInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What people bring to import, and how they stop it. A volume that is there is whole. */
abstract class ImportCases {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int SIGTERM = 143;

    @TempDir static Path work;
    private static TestCluster cluster;
    private static Path disk;
    private static byte[] bytes;

    @BeforeAll
    static void start() throws IOException {
        RealClient.require("nbdcopy", "qemu-img", "gzip", "mkfifo");
        bytes = new byte[4 << 20];
        new Random(8).nextBytes(bytes);
        disk = Files.write(work.resolve("disk.raw"), bytes);
        cluster = SharedCluster.get();
    }

    private static void assertHolds(String volume, byte[] expected) throws IOException {
        Path back = work.resolve(volume + ".back");
        Command.of("nbdcopy", cluster.uri(volume), back.toString()).run(LIMIT);
        assertThat(Files.readAllBytes(back)).isEqualTo(expected);
    }

    private static Path pipe(String name) {
        Path pipe = work.resolve(name);
        Command.of("mkfifo", pipe.toString()).run(LIMIT);
        return pipe;
    }

    @Test
    void aNamedPipeIsReadFromItsFirstByte() throws IOException {
        Path pipe = pipe("whole");
        Command.Running importing =
                cluster.command("volume", "import", pipe.toString(), "piped", "--size", "4MiB")
                        .start();
        try (OutputStream open = Files.newOutputStream(pipe)) {
            Files.copy(disk, open);
        }
        assertThat(importing.end(LIMIT).exitCode()).isZero();
        assertHolds("piped", bytes);
    }

    @Test
    void aCompressedDiskIsUnpackedAndACutOneRefused() throws IOException {
        Command.of("gzip", "-k", disk.toString()).run(LIMIT);
        Path packed = work.resolve("disk.raw.gz");
        cluster.mirach("volume", "import", packed.toString(), "unpacked");
        assertHolds("unpacked", bytes);

        try (RandomAccessFile file = new RandomAccessFile(packed.toFile(), "rw")) {
            file.setLength(file.length() - 10);
        }
        // With a size the volume is made before the end is seen.
        Command.Result cut =
                cluster.command("volume", "import", packed.toString(), "cut", "--size", "4MiB")
                        .start()
                        .end(LIMIT);
        assertThat(cut.exitCode()).isNotZero();
        assertThat(cut.output()).contains("cut short", "removed the unfinished volume cut");
        assertThat(cluster.mirach("volume", "ls")).doesNotContain("cut");
    }

    @Test
    void nothingIsNoDisk() {
        Command.Result empty =
                cluster.command("volume", "import", "-", "empty", "--size", "1GiB")
                        .start()
                        .end(LIMIT);
        assertThat(empty.exitCode()).isNotZero();
        assertThat(empty.output()).contains("standard input is empty");
        assertThat(cluster.mirach("volume", "ls")).doesNotContain("empty");
    }

    @Test
    void anImportEndsWhenToldToAlsoIfItsInputStalls() throws IOException {
        Path pipe = pipe("stalling");
        Command.Running importing =
                cluster.command("volume", "import", pipe.toString(), "stalled", "--size", "1GiB")
                        .start();
        try (OutputStream open = Files.newOutputStream(pipe)) {
            open.write(bytes);
            open.flush();
            awaitByCommand()
                    .atMost(LIMIT)
                    .until(() -> cluster.mirach("attachment", "ls").contains("stalled"));
            importing.process().destroy();
            Command.Result ended = importing.end(Duration.ofSeconds(30));
            assertThat(ended.exitCode()).as(ended.output()).isEqualTo(SIGTERM);
            assertThat(ended.output())
                    .contains("removed the unfinished volume stalled", "ended before it was done");
        }
        assertThat(cluster.mirach("volume", "ls")).doesNotContain("stalled");
    }

    @Test
    void whatAKilledImportLeavesIsMarked() throws IOException {
        Path pipe = pipe("killed");
        Command.Running importing =
                cluster.command("volume", "import", pipe.toString(), "half", "--size", "1GiB")
                        .start();
        try (OutputStream open = Files.newOutputStream(pipe)) {
            open.write(bytes);
            open.flush();
            awaitByCommand()
                    .atMost(LIMIT)
                    .until(() -> cluster.mirach("attachment", "ls").contains("half"));
            importing.process().destroyForcibly();
        }
        assertThat(cluster.mirach("volume", "show", "half")).contains("unfinished-import");
        cluster.mirach("volume", "import", disk.toString(), "full");
        assertThat(cluster.mirach("volume", "show", "full")).doesNotContain("unfinished-import");
    }

    @Test
    void aBackupStaysWithItsVolumeWhenAnotherTakesTheName() throws IOException {
        try (BackupUser user = new BackupUser(cluster, work)) {
            for (String volume : List.of("db", "db-new")) {
                user.run("volume create " + volume + " --size 2MiB");
                user.writeAndTake(volume + "@a", 0);
            }
            Path pipe = pipe("db.mbk");
            CompletableFuture<String> export =
                    CompletableFuture.supplyAsync(() -> user.run("volume export db@a ./db.mbk"));
            try (InputStream backup = new FileInputStream(pipe.toFile())) {
                assertThat(backup.read()).isEqualTo('M');
                user.run("volume rename db db-old");
                user.run("volume rename db-new db");
                backup.transferTo(OutputStream.nullOutputStream());
            }
            export.join();

            assertThat(user.admin().snapshots("db").get(0).digest()).isEmpty();
            assertThat(user.admin().snapshots("db-old").get(0).digestConfirmed()).isTrue();
        }
    }

    @Test
    void aDigestThatWasRecordedForAnotherVolumeIsHealed() throws IOException {
        try (BackupUser user = new BackupUser(cluster, work)) {
            for (String volume : List.of("web", "other")) {
                user.run("volume create " + volume + " --size 2MiB");
                user.writeAndTake(volume + "@a", 0);
            }
            user.writeAndTake("web@b", 1);
            user.writeAndTake("web@c", 1);
            user.run("volume export other@a ./other.mbk");
            AdminClient admin = user.admin();
            String wrong = admin.snapshots("other").get(0).digest().orElseThrow();
            admin.recordDigest(new SnapshotName("web", "a"), wrong);
            admin.recordDigest(new SnapshotName("web", "c"), wrong);

            assertThat(user.run("volume export web@b ./web-b.mbk --from a")).contains("warning");

            assertThat(admin.snapshots("web").get(2).digest()).as("inherited").isEmpty();
            assertThat(
                            user.attempt(
                                            "volume import ./web-b.mbk other",
                                            InputStream.nullInputStream())
                                    .output())
                    .contains("CONFLICT");
            assertThat(user.run("volume export web@a ./web-a.mbk")).doesNotContain("warning");
            user.run("volume import ./web-a.mbk web-copy");
            user.run("volume import ./web-b.mbk web-copy");
            user.assertEqual("web@b", "web-copy@b");
            AdminClient byId = admin.forOneTask();
            byId.snapshots("web");
            assertThatThrownBy(() -> byId.recordDigest(new SnapshotName("web", "a"), wrong))
                    .hasMessageContaining("when it was read before");
        }
    }

    @Test
    void incrementsCrossChangesOfSizeAlsoAfterATryThatBrokeOff() throws IOException {
        try (BackupUser user = new BackupUser(cluster, work)) {
            user.run("volume create log --size 4MiB");
            user.writeAndTake("log@s0", 3);
            user.run("volume export log@s0 ./s0.mbk");
            user.run("volume import ./s0.mbk log-copy");
            user.run("snapshot rm log-copy@s0");
            int[][] sizes = {{8}, {3}, {1, 4}};
            for (int step = 0; step < sizes.length; step++) {
                for (int size : sizes[step]) {
                    user.run("volume resize log " + size + "MiB --shrink");
                }
                String next = "s" + (step + 1);
                user.writeAndTake("log@" + next, 2 - step);
                user.run("volume export log@%s ./%s.mbk --from s%d".formatted(next, next, step));
                byte[] increment = Files.readAllBytes(work.resolve(next + ".mbk"));
                String remedy = "snapshot rollback log-copy@s" + step;
                InputStream brokenOff =
                        new ByteArrayInputStream(increment, 0, increment.length - 1);
                assertThat(
                                user.attempt("volume import - log-copy --format backup", brokenOff)
                                        .output())
                        .contains(remedy);

                user.run(remedy + " --yes");
                user.run("volume import ./" + next + ".mbk log-copy");

                user.assertEqual("log@" + next, "log-copy@" + next);
            }
        }
    }

    @Test
    void aRollbackHitsOnlyWhatTheUserWasAskedAbout() {
        try (BackupUser user = new BackupUser(cluster, work)) {
            user.run("volume create app --size 1MiB");
            user.run("snapshot create app@a");
            InputStream slowAnswer =
                    new ByteArrayInputStream("app\n".getBytes(StandardCharsets.UTF_8)) {
                        @Override
                        public synchronized int read(byte[] into, int from, int length) {
                            user.run("snapshot rm app@a");
                            user.run("snapshot create app@a");
                            return super.read(into, from, length);
                        }
                    };

            assertThat(user.attempt("snapshot rollback app@a", slowAnswer).output())
                    .contains("PRECONDITION_FAILED");
        }
    }
}
