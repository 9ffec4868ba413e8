package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.mirach.raft.CommittedEntry;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicatedStateMachine;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** A follower gets committed entries one by one, as from Ratis's updater. */
class EntryRunTest {
    private final List<List<Long>> runs = new ArrayList<>();
    private long committed = 3;
    private long configuration = -1;
    private LogPosition stored = LogPosition.NONE;
    private final RaftLog log =
            fake(
                    RaftLog.class,
                    (proxy, method, arguments) ->
                            method.getName().equals("getEntries")
                                    ? header((Long) arguments[0])
                                    : committed);
    private final EntryStateMachine<Void> follower =
            new EntryStateMachine<>(
                    new State(),
                    fake(
                            ReplicaListener.class,
                            (proxy, method, arguments) ->
                                    method.getName().equals("log") ? Optional.of(log) : null),
                    Long.MAX_VALUE);

    @Test
    void nothingCountsAsAppliedBeforeTheLastCommittedEntry() {
        handOver(1, 0, 1, 2);
        assertThat(follower.applied().index()).isEqualTo(-1);
        handOver(1, 3);
        assertThat(runs).containsExactly(List.of(0L, 1L, 2L, 3L));
        assertThat(follower.applied().index()).isEqualTo(3);
    }

    @Test
    void aConfigurationOvertakesNoEntry() {
        configuration = 2;
        handOver(1, 0, 1);
        assertThat(runs).containsExactly(List.of(0L, 1L));
        follower.notifyTermIndexUpdated(1, 2);
        handOver(1, 3);
        assertThat(runs).containsExactly(List.of(0L, 1L), List.of(3L));
    }

    @Test
    void aBacklogIsAppliedInParts() {
        committed = 1000;
        handOver(200 << 10, 0, 1, 2, 3);
        assertThat(runs).containsExactly(List.of(0L, 1L), List.of(2L, 3L));
    }

    @Test
    void aStateBehindTheCommitIsNotInstalled() {
        assertThat(follower.notifyInstallSnapshotFromLeader(null, TermIndex.valueOf(1, 1)))
                .isCompletedWithValue(null);
    }

    @Test
    void entriesThatRaceAnInstallationAreAppliedAfterIt() {
        committed = 0;
        follower.reinitialize();
        follower.notifyInstallSnapshotFromLeader(null, TermIndex.valueOf(1, 1));
        committed = 5;
        handOver(100 << 10, 0, 1, 2, 3); // Three fill a run.
        follower.pause(); // Back to the state of entry 0.
        runs.clear();
        handOver(1, 4); // The updater has not noticed yet.
        follower.reinitialize();
        handOver(1, 1, 2, 3, 4, 5);
        assertThat(runs).containsExactly(List.of(1L, 2L, 3L, 4L, 5L));
    }

    @Test
    void aGapStopsTheReplica() {
        assertThatIllegalStateException().isThrownBy(() -> handOver(1, 0, 1, 3));
        assertThat(runs).isEmpty();
    }

    private void handOver(int commandBytes, long... indexes) {
        byte[] content =
                new byte[EntryFormat.HEADER_BYTES + EntryFormat.encodedBytes(commandBytes)];
        EntryFormat.encode(List.of(Unpooled.wrappedBuffer(new byte[commandBytes])), content);
        for (long index : indexes) {
            LogEntryProto entry =
                    LogEntryProto.newBuilder()
                            .setTerm(1)
                            .setIndex(index)
                            .setStateMachineLogEntry(
                                    StateMachineLogEntryProto.newBuilder()
                                            .setLogData(ByteString.copyFrom(content)))
                            .build();
            follower.applyTransaction(follower.startTransaction(entry, RaftPeerRole.FOLLOWER));
        }
    }

    private LogEntryHeader[] header(long index) {
        LogEntryBodyCase kind =
                index == configuration
                        ? LogEntryBodyCase.CONFIGURATIONENTRY
                        : LogEntryBodyCase.STATEMACHINELOGENTRY;
        return new LogEntryHeader[] {LogEntryHeader.valueOf(TermIndex.valueOf(1, index), kind)};
    }

    private static <T> T fake(Class<T> type, InvocationHandler answers) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, answers));
    }

    /** Has imported the state of entry 0. */
    private final class State implements ReplicatedStateMachine<Void> {
        @Override
        public void applyAll(List<CommittedEntry> entries) {
            runs.add(entries.stream().map(entry -> entry.position().index()).toList());
        }

        @Override
        public List<Void> apply(LogPosition position, List<ByteBuf> commands) {
            throw new AssertionError("nobody waits for replies");
        }

        @Override
        public Optional<LogPosition> imported() {
            return Optional.of(new LogPosition(1, 0));
        }

        @Override
        public void install() {
            stored = imported().orElseThrow();
        }

        @Override
        public LogPosition durablePosition() {
            return stored;
        }

        @Override
        public LogPosition appliedPosition() {
            return stored;
        }

        @Override
        public void skip(LogPosition position) {}

        @Override
        public LogPosition checkpoint() {
            return stored;
        }

        @Override
        public long bytesSinceCheckpoint() {
            return 0;
        }

        @Override
        public void close() {}
    }
}
