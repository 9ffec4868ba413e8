package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ratis.TestCluster.Node;
import io.mirach.raft.ratis.disk.DiskCounters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A data dir comes back from a backup. */
class BackInTimeIT extends ThreeVoters {
    private void backUp(Node node) throws IOException {
        cluster.converged(group);
        node.stop();
        try (Stream<Path> files = Files.walk(node.directory)) {
            for (Path file : files.toList()) {
                Files.copy(
                        file, directory.resolve("backup").resolve(node.directory.relativize(file)));
            }
        }
        node.start();
    }

    private void restore(Node node) throws IOException {
        node.stop();
        Files.move(node.directory, directory.resolve("forgotten"));
        Files.move(directory.resolve("backup"), node.directory);
        node.start();
    }

    private List<UUID> distrusted() {
        return cluster.leader(group).log(group).status().followers().stream()
                .filter(follower -> follower.distrust().isPresent())
                .map(ReplicaStatus.Follower::peer)
                .toList();
    }

    @Test
    void itsLeaderNoticesAndSendsWhatItForgot() throws IOException {
        withASteadyLeader();
        backUp(other);
        write("one");
        write("two");
        write("three");
        cluster.converged(group);
        assertThat(distrusted()).isEmpty();

        restore(other);

        assertThat(cluster.converged(group)).contains("three");
        assertThat(distrusted()).containsExactly(other.id);
    }

    @Test
    void theOnlyWitnessHearsOfACommitBeforeTheNextHeartbeat() throws InterruptedException {
        withASteadyLeader();
        cluster.converged(group);
        cluster.followers(group).get(0).stop();
        Node leads = cluster.leader(group);
        Semaphore applied = new Semaphore(0);
        cluster.followers(group).forEach(node -> node.machine(group).duringApply(applied::release));
        long[] lateMs = new long[15];
        for (int i = 0; i < lateMs.length; i++) {
            get(leads.log(group).propose(command("c" + i)));
            long committed = System.nanoTime();
            assertThat(applied.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
            lateMs[i] = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - committed);
        }
        Arrays.sort(lateMs);
        // Heartbeats are a second apart.
        assertThat(lateMs[lateMs.length / 2]).isLessThan(400);
    }

    private static void startAsNewProcess(Node node) {
        node.stop();
        Recollections.DOUBTED.remove(node.id);
        node.start();
    }

    @Test
    void aNewProcessWaitsForTheReplicaWithTheLastWrites() throws IOException {
        backUp(other);
        cluster.nodes.forEach(node -> node.host.keepCounters(() -> true));
        await().atMost(TestCluster.PATIENCE).until(() -> counters(third).of(other.id) > 0);
        third.stop();
        write("acknowledged");
        leader.stop();
        Recollections.DOUBTED.remove(other.id);
        restore(other);
        startAsNewProcess(third);

        await().during(A_WHILE).until(() -> !other.log(group).leads() && !third.log(group).leads());
        await().until(() -> wentBack(other));
        startAsNewProcess(leader);

        assertThat(cluster.converged(group)).contains("acknowledged");
        other.host.keepCounters(() -> true);
        await().atMost(TestCluster.PATIENCE).until(() -> !wentBack(other));
    }

    private static DiskCounters counters(Node node) throws IOException {
        return DiskCounters.open(node.directory.resolve("counters"), node.id);
    }

    private static boolean wentBack(Node node) {
        return ((RatisHost) node.host).recollections().wentBack();
    }

    @Test
    void aRestartBesideARunningReplicaDoesNotWaitForADeadOne() {
        third.stop();
        write("acknowledged");
        for (Node node : List.of(leader, other)) {
            startAsNewProcess(node);
            write("goes on");
            await().until(() -> Recollections.DOUBTED.get(node.id).isEmpty());
        }
        assertThat(cluster.converged(group)).contains("acknowledged");
    }

    /** The witness ends in a lower term than the others' next, in the same, or in a higher one. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void theReplicaThatItOutvotesSaysSoUntilItsLogIsDiscarded(int elections) throws IOException {
        Node witness = leader;
        backUp(other);
        third.stop();
        for (int i = 0; i < elections; i++) {
            Node leads = cluster.leader(group);
            leads.stop();
            leads.start();
        }
        write("acknowledged");
        cluster.converged(group);
        witness.stop();
        restore(other);
        third.start();
        write("instead");

        witness.start();

        await().atMost(TestCluster.PATIENCE)
                .until(() -> witness.host.lostGroups().containsKey(group));
        write("goes on");
        assertThat(other.host.outvotedGroups()).isEmpty();
        assertThat(third.host.outvotedGroups()).isEmpty();
        get(witness.host.removeGroup(group, Long.MAX_VALUE));
        witness.stop();
        witness.start();
        assertThat(witness.host.lostGroups()).isEmpty();
        assertThat(witness.host.outvotedGroups()).containsOnlyKeys(group);
        get(witness.host.discardOutvoted(group));
        assertThat(witness.host.outvotedGroups()).isEmpty();
        assertThat(witness.directory.resolve("raft")).isEmptyDirectory();
        assertThat(witness.failures).isEmpty();
    }
}
