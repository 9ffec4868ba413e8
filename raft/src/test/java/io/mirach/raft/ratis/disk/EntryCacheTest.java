package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.raft.Budget;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.segmented.BegunRead;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.SizeInBytes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With Ratis's log on a disk that can be held up, small segments and a small budget. */
class EntryCacheTest {
    private static final int BUDGET_BYTES = 10_000;
    private static final long SEED = Long.getLong("mirach.seed", 1);

    @TempDir Path directory;
    private final Random random = new Random(SEED);
    private final Budget budget = new Budget(BUDGET_BYTES);
    private final List<LogEntryProto> expected = new ArrayList<>();
    private final List<CompletableFuture<Long>> writes = new ArrayList<>();
    private final List<Long> forgotten = new ArrayList<>();
    private volatile CompletableFuture<Void> disk = CompletableFuture.completedFuture(null);
    private long term = 1;
    private long applied = -1;
    private boolean leads;
    private EntryCache cache;
    private SegmentedRaftLog log;

    private final class Replica extends BaseStateMachine implements EntryCache.Replica {
        @Override
        public CompletableFuture<Void> flush(long index) {
            return disk;
        }

        @Override
        public CompletableFuture<Void> truncate(long index) {
            return disk;
        }

        @Override
        public boolean leads() {
            return leads;
        }

        @Override
        public long flushed() {
            return log.getFlushIndex();
        }

        @Override
        public long applied() {
            return applied;
        }

        @Override
        public boolean has(TermIndex entry) {
            return log.contains(entry);
        }

        @Override
        public void forget(TermIndex entry) {
            forgotten.add(entry.getIndex());
        }
    }

    @BeforeEach
    void open() throws IOException {
        RaftStorage storage =
                RaftStorage.newBuilder()
                        .setDirectory(directory.toFile())
                        .setOption(RaftStorage.StartupOption.RECOVER)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(1))
                        .build();
        storage.initialize();
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(20_000));
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        Replica replica = new Replica();
        cache = new EntryCache(budget);
        cache.attach(storage, replica);
        log =
                SegmentedRaftLog.newBuilder()
                        .setMemberId(
                                RaftGroupMemberId.valueOf(
                                        RaftPeerId.valueOf("self"), RaftGroupId.randomId()))
                        .setStorage(storage)
                        .setStateMachine(replica)
                        .setProperties(properties)
                        .build();
        log.open(-1, null);
    }

    @AfterEach
    void close() throws IOException {
        disk.complete(null);
        cache.close();
        log.close();
        assertThat(budget.usedBytes()).isZero();
    }

    /** As at a start, the open segment loses its sums before Ratis reads it. */
    private void reopen() throws IOException {
        close();
        try (var files =
                        Files.newDirectoryStream(directory.resolve("current"), "log_inprogress_*");
                FileChannel file =
                        FileChannel.open(files.iterator().next(), StandardOpenOption.WRITE)) {
            file.truncate(RecycledSegments.SEGMENT_BYTES);
        }
        open();
    }

    private void append(int count) {
        int first = expected.size();
        for (int index = first; index < first + count; index++) {
            LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
            if (index % 10 == 9) {
                entry.setConfigurationEntry(RaftConfigurationProto.newBuilder());
            } else {
                byte[] content = new byte[100 + random.nextInt(900)];
                random.nextBytes(content);
                entry.setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFrom(content)));
            }
            expected.add(entry.build());
        }
        writes.addAll(log.append(expected.subList(first, expected.size())));
    }

    private void settle() {
        disk.complete(null);
        writes.forEach(CompletableFuture::join);
        Awaitility.await()
                .pollInterval(Duration.ofMillis(2))
                .atMost(Duration.ofMinutes(1))
                .until(() -> log.getFlushIndex() == expected.size() - 1);
        cache.tend();
    }

    private void assertReadsRight() throws IOException {
        for (LogEntryProto entry : expected) {
            assertThat(log.get(entry.getIndex())).as("seed %d", SEED).isEqualTo(entry);
        }
        assertThat(List.of(log.getEntries(0, Long.MAX_VALUE)))
                .isEqualTo(expected.stream().map(LogEntryHeader::valueOf).toList());
    }

    @Test
    void followerIsFullOnlyUntilItsDiskHasWritten() throws IOException {
        disk = new CompletableFuture<>();
        append(3);
        assertThat(cache.isFull()).isFalse();
        append(60);
        assertThat(cache.isFull()).isTrue();
        assertThat(forgotten).isEmpty();

        settle();
        assertThat(cache.isFull()).isFalse();
        assertReadsRight();
        assertThat(budget.usedBytes()).isBetween(BUDGET_BYTES / 2L, (long) BUDGET_BYTES);
        assertThat(forgotten).startsWith(0L, 1L).doesNotContain(62L);
    }

    @Test
    void onlyALeaderKeepsWhatIsAppliedAndLessWhenIdle() {
        leads = true;
        append(30);
        applied = 29;
        settle();
        assertThat(budget.usedBytes()).isBetween(BUDGET_BYTES / 3L, BUDGET_BYTES / 2L);
        cache.tend();
        assertThat(budget.usedBytes()).isBetween(1L, BUDGET_BYTES / 4L);
        leads = false;
        cache.tend();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void readsRightWhileTheFilesLagBehindCutsAndRolls() throws IOException {
        applied = Long.MAX_VALUE;
        append(80);
        for (int round = 0; round < 8; round++) {
            settle();
            assertThat(budget.usedBytes()).isZero();
            assertReadsRight();
            if (round % 3 == 2) {
                reopen();
            }
            disk = new CompletableFuture<>();
            for (int leader = 0; leader < 2; leader++) {
                append(random.nextInt(20));
                term++;
                expected.subList(Math.max(1, expected.size() - random.nextInt(50)), expected.size())
                        .clear();
                append(1 + random.nextInt(40));
                cache.tend();
                assertReadsRight();
            }
            // Beyond every end that the log had, so that Ratis reports all writes as done.
            append(100);
        }
        settle();
    }

    /**
     * The store would link the old file, and a power cut would leave other entries than it applied.
     */
    @Test
    void entriesBehindATruncationAreNotCommittedBeforeTheyAreOnDisk() {
        append(5);
        term++;
        append(5);
        settle();
        CompletableFuture<Void> oldEntries = new CompletableFuture<>();
        disk = oldEntries;
        append(1);
        CompletableFuture<Long> lastOld = writes.get(writes.size() - 1);
        Awaitility.await().until(() -> oldEntries.getNumberOfDependents() > 0);
        disk = new CompletableFuture<>();
        term++;
        expected.subList(5, expected.size()).clear();
        append(3);
        log.updateCommitIndex(7, term, false);
        oldEntries.complete(null);
        lastOld.join();
        log.updateCommitIndex(7, term, false);

        assertThat(log.getFlushIndex()).isEqualTo(4);
        assertThat(log.getLastCommittedIndex()).isEqualTo(4);
        settle();
    }

    @Test
    void entryThatLeavesTheLogUnderItsReaderIsMissingAndNotDamaged() throws Exception {
        append(120);
        settle();
        var purged = BegunRead.of(log, 0);
        var renamed = BegunRead.of(log, 100);
        var cut = BegunRead.of(log, 101);

        log.purge(60).join();
        term++;
        expected.subList(101, 120).clear();
        append(30);
        settle();

        assertThat(renamed.call()).isEqualTo(expected.get(100));
        assertThat(purged.call()).isNull();
        assertThat(cut.call()).isNull();
    }

    @Test
    void damagedEntryIsNeverReturned() throws IOException {
        append(2);
        applied = 1;
        settle();
        Path file = directory.resolve("current/log_inprogress_0");
        byte[] bytes = Files.readAllBytes(file);
        bytes[60] ^= 1;
        Files.write(file, bytes);

        assertThatThrownBy(() -> log.get(0)).rootCause().hasMessageContaining("damaged");
        assertThat(log.get(1)).isEqualTo(expected.get(1));
    }
}
