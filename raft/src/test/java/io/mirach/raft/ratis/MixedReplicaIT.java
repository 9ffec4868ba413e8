package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.TestCluster.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica whose state is being overwritten in place. All logs here reach back to it. */
class MixedReplicaIT {
    private TestCluster cluster;
    private UUID group;
    private Node mixed;
    private Node whole;
    private Node third;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new TestCluster(directory, 3, TestCluster::quick);
        group = cluster.createGroup();
        mixed = cluster.nodes.get(0);
        whole = cluster.nodes.get(1);
        third = cluster.nodes.get(2);
        write("first");
    }

    @AfterEach
    void nothingFailed() {
        cluster.close();
        assertThat(cluster.nodes).allMatch(node -> node.failures.isEmpty());
    }

    @Test
    void itTakesNoEntriesAndGoesOnBehindTheCopy() throws Exception {
        List<String> before = cluster.converged(group);
        await().atMost(PATIENCE)
                .ignoreException(IOException.class)
                .untilAsserted(
                        () -> {
                            mixed = cluster.followers(group).get(0);
                            control().mix(cluster.leader(group).log(group).applied(), 0);
                        });
        long end = logEnd();
        write("missed");
        await().atMost(PATIENCE)
                .until(
                        () ->
                                cluster.leader(group).log(group).status().followers().stream()
                                        .anyMatch(
                                                f ->
                                                        f.peer().equals(mixed.id)
                                                                && f.needsBackfill()));
        assertThat(logEnd()).isEqualTo(end);
        assertThat(mixed.machine(group).commands()).isEqualTo(before);
        assertThatThrownBy(() -> control().mix(LogPosition.NONE, 0))
                .isInstanceOf(IOException.class);

        copyFrom(cluster.leader(group));
        requireThatItGoesOn("missed");
    }

    /** After its restart, the leader has applied nothing. */
    @Test
    void aLeaderThatIsBehindAndNeedsItBringsItUp() throws Exception {
        cluster.converged(group);
        mixed.machine(group).markMixed();
        restartWithoutTheThird();

        copyFrom(whole);
        requireThatItGoesOn("acknowledged");
    }

    @Test
    void entriesThatItAcknowledgedOutlastAnOlderCopy() throws Exception {
        cluster.converged(group);
        mixed.machine(group).markMixed();
        write("in the copy");
        cluster.converged(group);
        whole.machine(group).checkpoint();
        restartWithoutTheThird();

        copyFrom(whole);
        assertThat(mixed.replica(group).getRaftLog().getStartIndex()).isZero();
        requireThatItGoesOn("acknowledged");
    }

    @Test
    void entriesThatWereNeverCommittedGoWithTheOldState() throws Exception {
        cluster.converged(group);
        cluster.close();
        mixed.start();
        RaftLog log = mixed.replica(group).getRaftLog();
        LogEntryProto.Builder stale = log.get(logEnd() - 1).toBuilder();
        for (int i = 0; i < 50; i++) {
            log.appendEntry(stale.setIndex(logEnd()).build()).join();
        }
        mixed.machine(group).markMixed();
        mixed.stop();
        whole.start();
        third.start();
        write("instead");
        mixed.start();

        copyFrom(cluster.leader(group));
        LogPosition copy = mixed.machine(group).logBase();
        assertThat(mixed.replica(group).getRaftLog().getTermIndex(copy.index())).isNull();
        requireThatItGoesOn("instead");
    }

    /** The mark counts from this start on. */
    private void restartWithoutTheThird() throws Exception {
        write("acknowledged");
        cluster.converged(group);
        mixed.stop();
        write("missed");
        cluster.converged(group);
        third.stop();
        whole.stop();
        mixed.start();
        whole.start();
        await().atMost(PATIENCE).until(() -> mixed.backfillNotices.contains(LogPosition.NONE));
        await().atMost(PATIENCE).until(() -> whole.log(group).leads());
        assertThat(mixed.machine(group).commands()).doesNotContain("acknowledged");
    }

    @Test
    void itDoesNotStandThoughOnlyItCouldWin() throws Exception {
        cluster.converged(group);
        whole.stop();
        write("newer");
        cluster.converged(group);
        mixed.machine(group).markMixed();
        third.stop();
        mixed.stop();
        mixed.start();
        long term = mixed.log(group).currentTerm();
        whole.start();
        // They come a second apart: that is several elections.
        await().atMost(PATIENCE).until(() -> mixed.backfillNotices.size() >= 3);
        assertThat(mixed.log(group).currentTerm()).isEqualTo(term);
    }

    private CopyControl control() {
        return mixed.host.copyControl(group).orElseThrow();
    }

    private long logEnd() throws Exception {
        return mixed.replica(group).getRaftLog().getNextIndex();
    }

    private void copyFrom(Node source) {
        await().atMost(PATIENCE)
                .ignoreException(IOException.class)
                .untilAsserted(
                        () -> {
                            mixed.machine(group).importFrom(source.machine(group));
                            control()
                                    .mix(
                                            mixed.machine(group).imported().orElseThrow(),
                                            source.log(group).status().configurationIndex());
                            control().unmix();
                        });
    }

    private void requireThatItGoesOn(String earlier) {
        write("last");
        assertThat(cluster.converged(group)).containsSubsequence("first", earlier, "last");
        mixed.stop();
        mixed.start();
        assertThat(cluster.converged(group)).contains("last");
    }

    /** At least once, whoever leads. */
    private void write(String text) {
        cluster.write(group, text);
    }
}
