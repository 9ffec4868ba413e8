package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several logs of one data dir. */
class LogWriterTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int MIB = 1 << 20;

    @TempDir Path root;
    private final Random random = new Random(Long.getLong("mirach.seed", 1));
    private final List<Replica> replicas = new ArrayList<>();

    private final class Replica extends BaseStateMachine {
        final List<LogEntryProto> entries = new ArrayList<>();
        final Path files;
        final UncachedWrites uncached;
        final SegmentedRaftLog log;
        final CompletableFuture<Throwable> failure = new CompletableFuture<>();
        volatile CompletableFuture<Void> disk = CompletableFuture.completedFuture(null);

        Replica(Path directory) throws IOException {
            RaftStorage storage =
                    RaftStorage.newBuilder()
                            .setDirectory(directory.toFile())
                            .setOption(RaftStorage.StartupOption.RECOVER)
                            .setStorageFreeSpaceMin(SizeInBytes.valueOf(1))
                            .build();
            storage.initialize();
            files = directory.resolve("current");
            uncached = UncachedWrites.allow(files, () -> -1);
            RaftProperties properties = new RaftProperties();
            RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf(MIB));
            log =
                    SegmentedRaftLog.newBuilder()
                            .setMemberId(
                                    RaftGroupMemberId.valueOf(
                                            RaftPeerId.valueOf("self"), RaftGroupId.randomId()))
                            .setStorage(storage)
                            .setStateMachine(this)
                            .setProperties(properties)
                            .build();
            log.open(-1, null);
        }

        CompletableFuture<Long> append(int bytes) {
            LogEntryProto entry = WrittenLog.entry(entries.size(), 1, bytes, random);
            entries.add(entry);
            return log.appendEntry(entry);
        }

        @Override
        public CompletableFuture<Void> flush(long index) {
            return disk;
        }

        @Override
        public CompletableFuture<Void> truncate(long index) {
            return disk;
        }

        @Override
        public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
            failure.complete(cause);
        }

        @Override
        public void close() throws IOException {
            if (log.isOpened()) {
                log.close();
            }
            uncached.close();
        }
    }

    @BeforeEach
    void open() throws IOException {
        for (int i = 0; i < 4; i++) {
            replicas.add(new Replica(root.resolve("group-" + i)));
            assertThat(replicas.get(i).append(1)).succeedsWithin(PATIENCE);
        }
    }

    @AfterEach
    void close() throws IOException {
        replicas.forEach(replica -> replica.disk.complete(null));
        for (Replica replica : replicas) {
            replica.close();
        }
    }

    @Test
    void eachFileIsAsIfItsLogWereAlone() throws IOException {
        for (int burst = 0; burst < 40; burst++) {
            List<CompletableFuture<Long>> writes = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                int bytes = 1 + random.nextInt(random.nextInt(20) == 0 ? 400_000 : 9000);
                writes.add(replicas.get(random.nextInt(replicas.size())).append(bytes));
            }
            writes.forEach(write -> assertThat(write).succeedsWithin(PATIENCE));
        }
        Path alone =
                Files.createDirectories(root.resolve("alone/current")).resolve("log_inprogress_0");
        for (Replica replica : replicas) {
            assertThat(replica.log.getFlushIndex()).isEqualTo(replica.entries.size() - 1);
            replica.close();
            try (var out =
                    new SegmentedRaftLogOutputStream(
                            alone.toFile(), false, 32 * MIB, MIB, ByteBuffer.allocateDirect(MIB))) {
                for (LogEntryProto entry : replica.entries) {
                    out.write(entry);
                }
            }
            assertThat(Files.mismatch(alone, replica.files.resolve("log_inprogress_0")))
                    .isEqualTo(-1);
        }
    }

    @Test
    void aTruncationOrALargeEntryHoldsUpNoOtherLog() {
        replicas.subList(0, 2).forEach(replica -> replica.disk = new CompletableFuture<>());
        CompletableFuture<Long> truncation = replicas.get(0).log.truncate(0);
        CompletableFuture<Long> large = replicas.get(1).append(500_000);

        assertThat(replicas.get(2).append(100)).succeedsWithin(PATIENCE);
        assertThat(truncation).isNotDone();
        assertThat(large).isNotDone();
    }

    @Test
    void aFailedLogConfirmsNothingMoreAndOthersGoOn() {
        Replica failed = replicas.get(0);
        failed.disk = CompletableFuture.failedFuture(new IOException("Input/output error"));
        assertThat(failed.append(100)).failsWithin(PATIENCE);
        failed.disk = CompletableFuture.completedFuture(null);

        assertThat(failed.append(100)).failsWithin(PATIENCE);
        assertThat(failed.failure).isCompleted();
        assertThat(failed.log.getFlushIndex()).isZero();
        assertThat(replicas.get(1).append(100)).succeedsWithin(PATIENCE);
    }

    /** A leader's log is closed so. */
    @Test
    void aLogThatIsClosedByItsOwnFailureHoldsUpNoOther() {
        Replica failed = replicas.get(0);
        failed.disk = new CompletableFuture<>();
        CompletableFuture<Boolean> closed =
                failed.append(100)
                        .handle(
                                (index, cause) -> {
                                    IOUtils.cleanup(null, failed.log);
                                    return cause != null;
                                });
        await().atMost(PATIENCE).until(() -> failed.disk.getNumberOfDependents() > 0);
        failed.disk.completeExceptionally(new IOException("Input/output error"));

        assertThat(closed).succeedsWithin(PATIENCE).isEqualTo(true);
        assertThat(replicas.get(1).append(100)).succeedsWithin(PATIENCE);
    }

    @Test
    void closingWaitsForTheWriteInFlight() {
        Replica replica = replicas.get(0);
        replica.disk = new CompletableFuture<>();
        CompletableFuture<Long> write = replica.append(100);
        await().atMost(PATIENCE).until(() -> replica.disk.getNumberOfDependents() > 0);
        FutureTask<Boolean> closing =
                new FutureTask<>(
                        () -> {
                            replica.close();
                            return write.isDone();
                        });
        Thread closer = new Thread(closing);
        closer.start();
        await().atMost(PATIENCE).until(() -> closer.getState() == Thread.State.TIMED_WAITING);

        replica.disk.complete(null);

        assertThat(closing).succeedsWithin(PATIENCE).isEqualTo(true);
        assertThat(write).isCompleted();
    }
}
