package io.mirach.ops.clients;

import static io.mirach.ops.clients.DevCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What people bring to import, and how they stop it. A volume that is there is whole. */
class ImportIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int SIGTERM = 143;

    @TempDir static Path work;
    private static DevCluster cluster;
    private static Path disk;
    private static byte[] bytes;

    @BeforeAll
    static void start() throws IOException {
        RealClient.require("nbdcopy", "qemu-img", "gzip", "mkfifo");
        bytes = new byte[4 << 20];
        new Random(8).nextBytes(bytes);
        disk = Files.write(work.resolve("disk.raw"), bytes);
        cluster = DevCluster.start();
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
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
}
