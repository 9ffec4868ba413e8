package io.mirach.ops.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.ratis.disk.UncachedWrites;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.SizeInBytes;

/** Real Raft logs of one data dir, whose entries share a round. Confined to one thread. */
final class SharedLogs implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Path dataDir;
    private final List<SegmentedRaftLog> logs = new ArrayList<>();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final Set<Thread> writers = ConcurrentHashMap.newKeySet();
    private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

    /** Opens the logs that are there, and creates the others. */
    SharedLogs(Path dataDir, int count) throws IOException {
        this.dataDir = dataDir;
        for (int i = 0; i < count; i++) {
            logs.add(open(folder(i)));
        }
    }

    Path folder(int log) {
        return dataDir.resolve("group-" + log);
    }

    private SegmentedRaftLog open(Path folder) throws IOException {
        RaftStorage storage =
                RaftStorage.newBuilder()
                        .setDirectory(folder.toFile())
                        .setOption(RaftStorage.StartupOption.RECOVER)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(1))
                        .build();
        storage.initialize();
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf(64 << 10));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(64 << 10));
        SegmentedRaftLog log =
                SegmentedRaftLog.newBuilder()
                        .setMemberId(
                                RaftGroupMemberId.valueOf(
                                        RaftPeerId.valueOf("self"), RaftGroupId.randomId()))
                        .setStorage(storage)
                        .setStateMachine(
                                new BaseStateMachine() {
                                    @Override
                                    public CompletableFuture<Void> flush(long index) {
                                        writers.add(Thread.currentThread());
                                        return gate;
                                    }
                                })
                        .setProperties(properties)
                        .build();
        open.addAll(
                List.of(log, storage, UncachedWrites.allow(folder.resolve("current"), () -> -1)));
        log.open(-1, null);
        return log;
    }

    /**
     * Appends entries 0 and 1. The first begins a segment on a helper thread; after the second, no
     * log can miss a round.
     */
    void begin() {
        for (int entry = 0; entry < 2; entry++) {
            for (SegmentedRaftLog log : logs) {
                assertThat(append(log)).succeedsWithin(PATIENCE);
            }
        }
    }

    /** Appends one entry to each of these logs, and returns once all have succeeded or failed. */
    List<CompletableFuture<Long>> appendInOneRound(int... members) {
        // The first log holds up the writer until all are queued.
        gate = new CompletableFuture<>();
        writers.clear();
        List<CompletableFuture<Long>> appends = new ArrayList<>();
        for (int member : members) {
            appends.add(append(logs.get(member)));
        }
        gate.complete(null);
        for (CompletableFuture<Long> append : appends) {
            assertThat(append.exceptionally(failure -> null)).succeedsWithin(PATIENCE);
        }
        assertThat(writers).map(Thread::getName).containsExactly("mirach-log-self");
        return appends;
    }

    private static CompletableFuture<Long> append(SegmentedRaftLog log) {
        return log.appendEntry(
                LogEntryProto.newBuilder()
                        .setTerm(1)
                        .setIndex(log.getNextIndex())
                        .setStateMachineLogEntry(
                                StateMachineLogEntryProto.newBuilder()
                                        .setLogData(ByteString.copyFromUtf8("entry")))
                        .build());
    }

    /** Of each log, the last entry that it calls durable. */
    List<Long> flushIndexes() {
        return logs.stream().map(SegmentedRaftLog::getFlushIndex).toList();
    }

    @Override
    public void close() {
        for (AutoCloseable each : open) {
            try {
                each.close();
            } catch (Exception diskIsGone) {
                // The tests break the disk on purpose.
            }
        }
    }
}
