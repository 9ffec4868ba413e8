package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.RaftMemory;
import io.mirach.raft.ratis.peer.AppendWindow.Sent;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class AppendWindowTest {
    private static final AppendEntriesRequestProto HEARTBEAT =
            AppendEntriesRequestProto.getDefaultInstance();
    private final RaftMemory memory = new RaftMemory(512 << 20, 256 << 20);
    private final AppendWindow window = new AppendWindow(memory::windowBytesPerFollower);

    private static AppendEntriesRequestProto entry(long index, int bytes) {
        return AppendEntriesRequestProto.newBuilder()
                .addEntries(
                        LogEntryProto.newBuilder()
                                .setIndex(index)
                                .setStateMachineLogEntry(
                                        StateMachineLogEntryProto.newBuilder()
                                                .setLogData(ByteString.copyFrom(new byte[bytes]))))
                .build();
    }

    @Test
    void manyReplicasLeaveLessForEachWindowAndForRequests() {
        window.open();
        window.add(entry(1, 2 << 20));
        assertThat(window.hasRoom()).isTrue();
        for (int i = 0; i < 64; i++) {
            memory.entries().open();
        }
        assertThat(window.hasRoom()).isFalse();
        assertThat(memory.requestBytes()).isEqualTo(56 << 20);
    }

    @Test
    void oneRequestAtATimeUntilTheFollowerAnswers() {
        assertThat(window.hasRoom()).isTrue();
        Sent first = window.add(entry(7, 0));
        assertThat(window.hasRoom()).isFalse();
        window.remove(first);
        window.open();
        window.add(entry(8, 0));
        assertThat(window.hasRoom()).isTrue();
        window.narrow();
        assertThat(window.hasRoom()).isFalse();
    }

    @Test
    void requestsAndBytesAreBounded() {
        window.open();
        for (int i = 1; i < 128; i++) {
            window.add(entry(i, 0));
        }
        assertThat(window.hasRoom()).isTrue();
        Sent last = window.add(entry(128, 0));
        assertThat(window.hasRoom()).isFalse();
        window.remove(last);
        last = window.add(entry(128, 8 << 20));
        window.remove(last);
        assertThat(window.hasRoom()).isTrue();
        window.reset();
        window.add(entry(1, 8 << 20));
        assertThat(window.hasRoom()).isFalse();
    }

    @Test
    void heartbeatsTakeNoRoom() {
        Sent heartbeat = window.add(HEARTBEAT);
        assertThat(heartbeat.heartbeat()).isTrue();
        assertThat(window.isEmpty()).isTrue();
        assertThat(window.firstIndex()).isEmpty();
    }

    @Test
    void answersFromBeforeAResetAreForgotten() {
        Sent old = window.add(entry(7, 0));
        assertThat(window.firstIndex()).hasValue(7);
        window.reset();
        assertThat(window.isCurrent(old)).isFalse();
        Sent again = window.add(entry(7, 0));
        window.remove(old);
        assertThat(window.isEmpty()).isFalse();
        window.remove(again);
        assertThat(window.isEmpty()).isTrue();
    }
}
