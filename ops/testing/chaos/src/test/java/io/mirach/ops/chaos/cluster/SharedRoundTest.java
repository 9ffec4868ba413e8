package io.mirach.ops.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.mirach.raft.ratis.disk.WriteQueue;
import io.mirach.server.store.direct.DirectFile;
import io.mirach.server.store.direct.DirectFiles;
import io.mirach.server.store.direct.ReadBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logs that are written in one round of asynchronous I/O, on a disk that loses power or fails. */
@Tag("slow")
class SharedRoundTest {
    // The file system may write a file back by itself, but not that many.
    private static final int LOGS = 8;

    // A cut with this seed keeps no unsynced page.
    private static final long LOSES_ALL = 6;

    @TempDir Path folder;

    @BeforeEach
    void requireQueue() {
        try (WriteQueue queue = WriteQueue.take()) {
            assumeThat(queue).as("asynchronous I/O").isNotNull();
        }
    }

    @Test
    void whatARoundConfirmedSurvivesAPowerCut() throws Exception {
        try (PowerLossDisk disk = PowerLossDiskTest.mount(folder, folder.resolve("data"))) {
            try (SharedLogs logs = new SharedLogs(disk.path(), LOGS)) {
                logs.begin();
                assertThat(logs.appendInOneRound(IntStream.range(0, LOGS).toArray()))
                        .allSatisfy(append -> assertThat(append).isCompletedWithValue(2L));

                disk.cut(LOSES_ALL);
                System.out.println(disk.awaitLoss());
            }
            disk.mount();

            try (SharedLogs logs = new SharedLogs(disk.path(), LOGS)) {
                assertThat(logs.flushIndexes()).containsOnly(2L);
            }
        }
    }

    @Test
    void anIoErrorAtCompletionOrSubmissionFailsOnlyItsOwnFile() throws Exception {
        assumeThat(Files.getFileStore(folder).type()).isIn("ext4", "xfs");
        DiskErrors errors = DiskErrors.compile(Path.of("").toAbsolutePath(), folder);
        assumeThat(errors.unavailable()).isEmpty();
        Path output = folder.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                OnAFailingDisk.class.getName(),
                                folder.toRealPath().toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile());
        builder.environment().putAll(errors.environment(folder.resolve("order")));

        Process process = builder.start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as("%s", Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs with {@code disk-error.c}, whose failures alternate: completion, then submission. */
    static final class OnAFailingDisk {
        private static final int SOUND = 4;

        public static void main(String[] arguments) throws IOException {
            Path folder = Path.of(arguments[0]);
            Path order = folder.resolve("order");
            try (SharedLogs logs = new SharedLogs(folder.resolve("data"), SOUND + 1)) {
                logs.begin();
                for (int log = 0; log < SOUND; log++) {
                    DiskErrors.none().order(order, log < 2 ? "s" : "w", logs.folder(log));
                    assertFailsAlone(logs.appendInOneRound(log, SOUND), log % 2 == 0);
                }
                assertThat(logs.flushIndexes()).containsExactly(1L, 1L, 1L, 1L, 5L);
            }
            Path bad = Files.write(folder.resolve("bad"), new byte[4096]);
            Path good = Files.write(folder.resolve("good"), new byte[4096]);
            DirectFiles disk = new DirectFiles();
            List<DirectFile> files = List.of(disk.open(bad), disk.open(good));
            // The first read finds the size of the disk's sectors.
            read(files);
            assertThat(read(files)).containsExactly(true, true);
            DiskErrors.none().order(order, "r", bad);
            assertThat(read(files)).as("at completion").containsExactly(false, true);
            assertThat(read(files)).as("at submission").containsExactly(false, true);
        }

        /** What the kernel refuses is retried by a blocking call, so the queue does not fail it. */
        private static void assertFailsAlone(
                List<CompletableFuture<Long>> appends, boolean atCompletion) {
            Throwable failure = catchThrowable(appends.get(0)::join);
            assertThat(failure).as("the failure of the append").isNotNull();
            while (failure.getCause() != null) {
                failure = failure.getCause();
            }
            assertThat(failure).isInstanceOf(IOException.class);
            String thrower = failure.getStackTrace()[0].getClassName();
            assertThat(thrower.equals(WriteQueue.Write.class.getName()))
                    .as("thrown by %s", thrower)
                    .isEqualTo(atCompletion);
            assertThat(appends.get(1)).isCompleted();
        }

        private static List<Boolean> read(List<DirectFile> files) {
            ReadBatch batch = new ReadBatch();
            List<ReadBatch.Piece> pieces =
                    files.stream().map(file -> batch.add(file, 0, ByteBuffer.allocate(1))).toList();
            batch.run();
            return pieces.stream().map(ReadBatch.Piece::isRead).toList();
        }
    }
}
