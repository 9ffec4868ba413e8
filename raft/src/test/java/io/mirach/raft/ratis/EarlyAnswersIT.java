package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.StateDamagedException;
import io.mirach.raft.ratis.LedgerStateMachine.Receipt;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader whose state machine foresees some replies, and applies nothing until it may. */
class EarlyAnswersIT {
    private final CompletableFuture<Void> mayApply = new CompletableFuture<>();
    private TestCluster cluster;
    private UUID group;
    private ReplicatedLog<Receipt> log;
    private LedgerStateMachine machine;

    @BeforeEach
    void stallTheLeader(@TempDir Path directory) {
        cluster = new TestCluster(directory, 3, TestCluster::steady);
        group = cluster.createGroup();
        cluster.write(group, "first");
        cluster.converged(group);
        log = cluster.leader(group).log(group);
        machine = cluster.leader(group).machine(group);
        machine.duringApply(mayApply::join);
    }

    @AfterEach
    void close() {
        mayApply.complete(null);
        cluster.close();
    }

    private long foreseen(String text) {
        return get(log.propose(command(LedgerStateMachine.FORESEEN + text))).entry().index();
    }

    @Test
    void aReaderWaitsForWhatWasAnswered() {
        foreseen("a");
        long index = foreseen("b");
        CompletableFuture<Void> reader = log.whenApplied(index);
        assertThat(reader).isNotDone();
        mayApply.complete(null);
        get(reader);
        assertThat(machine.commands()).hasSize(3);
        assertThat(log.whenApplied(index)).isCompleted();
    }

    @Test
    void readersDoNotPileUpWithoutEnd() {
        long index = foreseen("a");
        for (int i = 0; i < EarlyAnswers.MAX_READERS; i++) {
            assertThat(log.whenApplied(index)).isNotDone();
        }
        assertThatThrownBy(() -> get(log.whenApplied(index))).isInstanceOf(RefusedException.class);
    }

    @Test
    void whatWasAnsweredIsAppliedWithoutAReaderOrAFurtherEntry() {
        mayApply.complete(null);
        foreseen("a");
        await().atMost(TestCluster.PATIENCE).until(() -> machine.commands().size() == 2);
    }

    @Test
    void nothingIsAnsweredPastAnEntryThatHasToBeApplied() {
        long before = foreseen("a");
        CompletableFuture<Receipt> plain = log.propose(command("plain"));
        awaitCommit(before + 1);
        // So large that it does not wait for the entry in flight.
        CompletableFuture<Receipt> behind =
                log.propose(command(LedgerStateMachine.FORESEEN + "b".repeat(128 << 10)));
        awaitCommit(before + 2);
        assertThat(plain).isNotDone();
        assertThat(behind).isNotDone();
        mayApply.complete(null);
        assertThat(get(plain).number()).isEqualTo(2);
        get(behind);
    }

    private void awaitCommit(long index) {
        await().atMost(TestCluster.PATIENCE).until(() -> log.status().commitIndex() >= index);
    }

    @Test
    void nothingIsAnsweredWithoutAQuorum() {
        cluster.followers(group).forEach(TestCluster.Node::stop);
        assertThatThrownBy(() -> foreseen("a"))
                .isInstanceOfAny(OutcomeUnknownException.class, RefusedException.class);
    }

    @Test
    void theNextLeaderHasWhatWasAnsweredAndReadersAreSentThere() {
        CompletableFuture<Void> reader = log.whenApplied(foreseen("a"));
        TestCluster.Node next = cluster.followers(group).get(0);
        get(log.transferLeadership(next.id));
        assertThatThrownBy(() -> get(reader)).isInstanceOf(RefusedException.class);
        assertThat(cluster.leader(group).machine(group).commands()).hasSize(2);
    }

    @Test
    void readersAreRefusedIfTheReplicaStopsBeforeTheEntry() {
        machine.failNextApply(new StateDamagedException("bad sector", new IOException()));
        long index = foreseen("a");
        CompletableFuture<Void> reader = log.whenApplied(index);
        mayApply.complete(null);
        assertThatThrownBy(() -> get(reader)).isInstanceOf(RefusedException.class);
        assertThatThrownBy(() -> get(log.whenApplied(index))).isInstanceOf(RefusedException.class);
    }
}
