package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogPosition;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntryStateMachineTest {
    @TempDir Path directory;
    private final List<String> heard = new ArrayList<>();

    private ReplicaListener listener() {
        return (ReplicaListener)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {ReplicaListener.class},
                        (proxy, method, arguments) -> {
                            heard.add(method.getName());
                            return null;
                        });
    }

    private EntryStateMachine<?> applied(long index) {
        LedgerStateMachine ledger = new LedgerStateMachine(directory.resolve("ledger"));
        for (long i = 0; i <= index; i++) {
            ledger.skip(new LogPosition(1, i));
        }
        return new EntryStateMachine<>(ledger, listener(), Long.MAX_VALUE);
    }

    @Test
    void asksForHelpUnlessTheLeaderKnowsItsLastEntry() {
        applied(7).notifyInstallSnapshotFromLeader(null, TermIndex.valueOf(1, 7));
        assertThat(heard).isEmpty();
        applied(7).notifyInstallSnapshotFromLeader(null, TermIndex.valueOf(1, 8));
        assertThat(heard).containsExactly("lacksEntries");
    }

    @Test
    void newMemberNeedsNoHelpWithAWholeLog() {
        applied(-1).notifyInstallSnapshotFromLeader(null, TermIndex.valueOf(1, 0));
        assertThat(heard).isEmpty();
    }
}
