package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.ReplicaStatus.Role;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ratis.LedgerStateMachine.Receipt;
import io.mirach.raft.ratis.TestCluster.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Members come and go. */
class MembershipIT extends ThreeVoters {
    private void createLearner(Node node, LogPosition without) {
        get(
                node.host.createLearner(
                        new RaftGroupMembers(
                                group, peers(List.of(leader, other)), Optional.empty()),
                        node.peer,
                        without));
    }

    private void makeThirdALearner() {
        LogPosition without = removeThird();
        get(third.host.removeGroup(group, Long.MAX_VALUE));
        createLearner(third, without);
        change(List.of(leader, other), List.of(leader, other), List.of(third));
        awaitFollows(third);
    }

    /** Waits until a replica has applied what its leader has applied by now. */
    private void awaitFollows(Node node) {
        List<String> expected = cluster.leader(group).machine(group).commands();
        await().atMost(TestCluster.PATIENCE)
                .untilAsserted(
                        () ->
                                assertThat(node.machine(group).commands())
                                        .hasSizeGreaterThanOrEqualTo(expected.size()));
        assertThat(node.machine(group).commands()).startsWith(expected.toArray(String[]::new));
    }

    @Test
    void wipedVoterLearnsByTheLogAndVotesAgainUnderLoad() throws Exception {
        try (Load load = new Load()) {
            LogPosition without = removeThird();
            assertThat(membersAt(leader))
                    .isEqualTo(new Members(ids(List.of(leader, other)), Set.of(), false));
            get(third.host.removeGroup(group, Long.MAX_VALUE));
            Files.deleteIfExists(third.directory.resolve(group + ".ledger"));
            createLearner(third, without);
            createLearner(third, without);
            load.some();
            change(List.of(leader, other), List.of(leader, other), List.of(third));
            awaitFollows(third);
            assertThat(membersAt(leader).learners()).containsExactly(third.id);
            load.some();
            change(List.of(leader, other), List.of(leader, other, third), List.of());
            assertThat(membersAt(leader))
                    .isEqualTo(new Members(ids(cluster.nodes), Set.of(), false));
            load.some();
        }
        assertThat(cluster.nodes).allMatch(node -> node.failures.isEmpty());
        // Its vote and its copy count: without another one, the group goes on.
        leader.stop();
        write("after");
        cluster.converged(group);
    }

    @Test
    void lostReplicaIsMadeAnewBesideItsStateAndWhatWasSetAsideStays() throws IOException {
        cluster.converged(group);
        third.machine(group).checkpoint();
        third.stop();
        Path current = third.directory.resolve("raft").resolve(group.toString()).resolve("current");
        try (Stream<Path> files = Files.list(current)) {
            for (Path file : files.toList()) {
                if (file.getFileName().toString().startsWith("log_")) {
                    Files.delete(file);
                }
            }
        }
        third.start();
        assertThat(third.host.lostGroups()).containsOnlyKeys(group);
        LogPosition without = removeThird();
        createLearner(third, without);
        assertThat(third.host.lostGroups()).isEmpty();
        change(List.of(leader, other), List.of(leader, other), List.of(third));
        write("meanwhile");
        awaitFollows(third);
        // Its log begins behind its state, which is no loss.
        third.stop();
        third.start();
        assertThat(third.host.lostGroups()).isEmpty();
        change(List.of(leader, other), List.of(leader, other, third), List.of());
        write("after");
        assertThat(cluster.converged(group)).contains("before", "meanwhile", "after");
        try (Stream<Path> files = Files.list(third.directory.resolve("raft"))) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .anyMatch(name -> name.startsWith("replaced-" + group))
                    .noneMatch(name -> name.startsWith("lost-"));
        }
    }

    /**
     * A leader of an older configuration is not heard either: nobody is unseated, no term grows.
     */
    @Test
    void removedReplicaThatWasAwayDoesNotDisturb() {
        third.stop();
        removeThird();
        long term = leader.log(group).status().term();
        third.start();
        assertQuiet(term);
        assertThat(third.machine(group).isClosed()).isFalse();
        get(third.host.removeGroup(group, Long.MAX_VALUE));
    }

    @Test
    void removedReplicaThatWasThereDoesNotDisturb() {
        removeThird();
        assertQuiet(leader.log(group).status().term());
        assertThat(third.machine(group).isClosed()).isFalse();
        get(third.host.removeGroup(group, Long.MAX_VALUE));
    }

    private void assertQuiet(long term) {
        await().during(A_WHILE)
                .atMost(TestCluster.PATIENCE)
                .until(
                        () ->
                                leader.log(group).status().role() == Role.LEADER
                                        && leader.log(group).status().term() == term);
        assertThat(third.failures).isEmpty();
        assertThat(cluster.leader(group)).isEqualTo(leader);
    }

    /** As if the configuration that makes it a voter were one of its former life. */
    @Test
    void configurationOfAFormerLifeGivesNoVote() {
        LogPosition without = removeThird();
        get(third.host.removeGroup(group, Long.MAX_VALUE));
        createLearner(third, new LogPosition(without.term(), without.index() + 1_000_000));
        change(List.of(leader, other), List.of(leader, other), List.of(third));
        change(List.of(leader, other), List.of(leader, other, third), List.of());
        awaitFollows(third);
        leader.stop();
        await().during(A_WHILE)
                .atMost(TestCluster.PATIENCE)
                .until(
                        () ->
                                other.log(group).status().role() != Role.LEADER
                                        && third.log(group).status().role() != Role.LEADER);
        assertThat(third.failures).isEmpty();
    }

    @Test
    void learnerGivesNoVote() {
        makeThirdALearner();
        leader.stop();
        await().during(A_WHILE)
                .atMost(TestCluster.PATIENCE)
                .until(
                        () ->
                                other.log(group).status().role() != Role.LEADER
                                        && third.log(group).status().role() != Role.LEADER);
        leader.start();
        write("after");
        awaitFollows(third);
        assertThat(third.failures).isEmpty();
    }

    /** Ratis would wait for the timer's end when the vote comes, perhaps for ever. */
    @Test
    void learnerHasNoElectionTimerUntilItGetsItsVote() {
        makeThirdALearner();
        assertThat(electionTimers(third)).isEmpty();
        change(List.of(leader, other), cluster.nodes, List.of());
        await().atMost(TestCluster.PATIENCE)
                .untilAsserted(() -> assertThat(electionTimers(third)).hasSize(1));
    }

    private static List<String> electionTimers(Node node) {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith(node.id + "@") && name.endsWith("FollowerState"))
                .toList();
    }

    /** To its leader, too, it is a voter like the others. */
    @Test
    void voterThatCameInAsALearnerHoldsUpNoChangeWhenItIsAway() {
        cluster.close();
        cluster = new TestCluster(directory.resolve("four"), 4, TestCluster::quick);
        group = cluster.createGroup();
        leader = cluster.leader(group);
        other = cluster.followers(group).get(0);
        third = cluster.followers(group).get(1);
        Node spare = cluster.followers(group).get(2);
        LogPosition withoutSpare = change(cluster.nodes, List.of(leader, other, third), List.of());
        get(spare.host.removeGroup(group, withoutSpare.index()));
        LogPosition without = removeThird();
        get(third.host.removeGroup(group, without.index()));
        createLearner(third, without);
        change(List.of(leader, other), List.of(leader, other), List.of(third));
        List<Node> three = List.of(leader, other, third);
        LogPosition whole = change(List.of(leader, other), three, List.of());
        third.stop();
        createLearner(spare, whole);
        change(three, three, List.of(spare));
        change(three, List.of(leader, other, spare), List.of());
        other.stop();
        write("after");
        cluster.converged(group);
    }

    @Test
    void lateOrderToRemoveDoesNotHitAReplicaThatIsAMemberAgain() {
        LogPosition without = removeThird();
        get(third.host.removeGroup(group, without.index()));
        createLearner(third, without);
        change(List.of(leader, other), List.of(leader, other), List.of(third));
        change(List.of(leader, other), List.of(leader, other, third), List.of());
        awaitFollows(third);
        assertThatThrownBy(() -> get(third.host.removeGroup(group, without.index())))
                .isInstanceOf(MembersRefusedException.class);
        LogPosition again = change(cluster.nodes, List.of(leader, other), List.of());
        get(third.host.removeGroup(group, again.index()));
        assertThat(third.host.groups()).isEmpty();
    }

    /** One client that writes, and reads that must see all that was acknowledged. */
    private final class Load implements AutoCloseable {
        private final List<String> wrong = new CopyOnWriteArrayList<>();
        private final Thread thread = new Thread(this::run, "load");
        private volatile boolean stopped;
        private final AtomicInteger reads = new AtomicInteger();
        private int acknowledged;

        Load() {
            thread.start();
        }

        private void run() {
            while (!stopped) {
                for (Node node : cluster.nodes) {
                    try {
                        ReplicatedLog<Receipt> log = node.log(group);
                        acknowledged =
                                Math.max(
                                        acknowledged,
                                        (int) get(log.propose(command("load"))).number() + 1);
                    } catch (RuntimeException e) {
                        // Does not lead, is not there, or leads no more.
                    }
                    read(node);
                }
            }
        }

        private void read(Node node) {
            int before = acknowledged;
            try {
                get(node.log(group).readable());
                int seen = node.machine(group).commands().size();
                reads.incrementAndGet();
                if (seen < before) {
                    wrong.add(node.id + " answers " + seen + " of " + before);
                }
            } catch (RuntimeException e) {
                // Does not lead, or is not there.
            }
        }

        /** Waits for reads that began after this call. */
        void some() {
            int enough = reads.get() + 20;
            await().atMost(TestCluster.PATIENCE).until(() -> reads.get() > enough);
        }

        @Override
        public void close() throws InterruptedException {
            stopped = true;
            thread.join();
            assertThat(wrong).isEmpty();
        }
    }
}
