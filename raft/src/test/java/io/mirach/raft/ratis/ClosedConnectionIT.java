package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.PATIENCE;
import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static io.mirach.raft.ratis.ThreeVoters.ids;
import static io.mirach.raft.ratis.ThreeVoters.peers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.LogPosition;
import io.mirach.raft.PeerConnections;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReplicaStatus.Role;
import io.mirach.raft.ratis.TestCluster.Node;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.server.impl.EarlyElection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No election timeout passes here, so only a closed connection can cause an election. */
class ClosedConnectionIT {
    private static final Duration NEVER = Duration.ofHours(1);
    private static final Duration SEVERAL_TURNS = Duration.ofNanos(3 * ElectionTurns.TURN_NANOS);

    private record Link(UUID from, UUID to) {}

    private final Map<Link, Channel> accepted = new ConcurrentHashMap<>();
    private final Set<Link> broken = ConcurrentHashMap.newKeySet();
    @TempDir Path directory;
    private Duration lease = Duration.ofMillis(300);
    private TestCluster cluster;
    private UUID group;
    private Node leader;
    private Node second;
    private Node third;

    @AfterEach
    void nothingFailed() {
        cluster.close();
        assertThat(cluster.nodes).allMatch(node -> node.failures.isEmpty());
    }

    @Test
    void fiveReplicasReplaceTwoLeadersInARow() throws Exception {
        form(5);
        for (String text : List.of("one", "two")) {
            leader.stop();
            leader = cluster.leader(group);
            replicate(text);
        }
        assertThat(leader.machine(group).commands()).containsSubsequence("before", "one", "two");
    }

    @Test
    void aSingleBrokenLinkUnseatsNoLeader() throws Exception {
        form(3);
        long term = term(leader);
        Callable<Boolean> stood = changesRole(second);

        cut(second, leader);
        cut(leader, second);

        await().atMost(PATIENCE).until(stood);
        stays(() -> term(leader) == term && term(second) == term);
        broken.clear();
        replicate("after");
        assertThat(term(leader)).isEqualTo(term);
    }

    @Test
    void aLeaderThatLosesAllItsConnectionsButAnswersStays() throws Exception {
        form(3);
        long term = term(leader);

        cut(leader, second);
        cut(leader, third);

        stays(() -> term(second) == term && term(third) == term);
        broken.clear();
        replicate("after");
        assertThat(term(leader)).isEqualTo(term);
    }

    @Test
    void theFollowerWithTheNewerLogTakesOver() throws Exception {
        form(3);
        cut(second, leader);
        cut(leader, second);
        cluster.write(group, "missed");

        leader.stop();

        assertThat(cluster.leader(group)).isSameAs(third);
        assertThat(third.machine(group).commands()).contains("missed");
    }

    @Test
    void theSuccessorOfALeaderThatIsCutOffWaitsForItsLease() throws Exception {
        lease = NEVER;
        form(3);
        third.host.standLast(group, NEVER);
        leader.leaseAnswers = false;
        for (Node follower : List.of(second, third)) {
            cut(follower, leader);
            cut(leader, follower);
        }
        await().atMost(PATIENCE).until(() -> second.log(group).status().role() == Role.LEADER);

        CompletableFuture<?> write = second.log(group).propose(command("too early"));

        stays(() -> !write.isDone() || write.isCompletedExceptionally());
    }

    @Test
    void aMixedReplicaAndOneThatStandsLastDoNotStand() throws Exception {
        form(3);
        third.host.standLast(group, NEVER);
        await().atMost(PATIENCE)
                .ignoreException(IOException.class)
                .untilAsserted(
                        () ->
                                second.host
                                        .copyControl(group)
                                        .orElseThrow()
                                        .mix(leader.log(group).applied(), 0));

        noneStandsWithoutTheLeader();
    }

    @Test
    void aLearnerDoesNotStand() throws Exception {
        form(3);
        second.host.standLast(group, NEVER);
        List<Node> voters = List.of(leader, second);
        LogPosition without =
                get(leader.log(group).changeMembers(ids(cluster.nodes), peers(voters), List.of()));
        get(third.host.removeGroup(group, Long.MAX_VALUE));
        var members = new RaftGroupMembers(group, peers(voters), Optional.empty());
        get(third.host.createLearner(members, third.peer, without));
        get(leader.log(group).changeMembers(ids(voters), peers(voters), List.of(third.peer)));
        replicate("learned");
        replicate("and followed");

        noneStandsWithoutTheLeader();
    }

    private void noneStandsWithoutTheLeader() throws Exception {
        Callable<Boolean> secondStood = changesRole(second);
        Callable<Boolean> thirdStood = changesRole(third);

        leader.stop();

        await().atMost(PATIENCE)
                .until(
                        () ->
                                second.log(group).leader().isEmpty()
                                        && third.log(group).leader().isEmpty());
        stays(() -> !secondStood.call() && !thirdStood.call());
    }

    private void form(int replicas) throws Exception {
        cluster = new TestCluster(directory, replicas, this::configure);
        group = cluster.createGroup();
        leader = cluster.nodes.get(0);
        second = cluster.nodes.get(1);
        third = cluster.nodes.get(2);
        EarlyElection.stand(leader.replica(group), () -> true);
        replicate("before");
    }

    /** Writes, and waits until all running replicas have the entry. */
    private void replicate(String text) {
        cluster.write(group, text);
        leader = cluster.leader(group);
        LogPosition last = leader.log(group).lastEntry();
        await().atMost(PATIENCE)
                .until(
                        () ->
                                cluster.nodes.stream()
                                        .allMatch(
                                                node ->
                                                        node.host == null
                                                                || node.log(group)
                                                                        .lastEntry()
                                                                        .equals(last)));
    }

    private long term(Node node) {
        return node.log(group).status().term();
    }

    /** Tells whether its role has changed since now, however briefly. */
    private Callable<Boolean> changesRole(Node node) throws Exception {
        var info = node.replica(group).getInfo();
        long sinceNanos = System.nanoTime();
        return () ->
                (System.nanoTime() - sinceNanos) / 1_000_000
                        > info.getRoleInfoProto().getRoleElapsedTimeMs();
    }

    /** For a condition that never holds again once it has failed. */
    private static void stays(Callable<Boolean> condition) {
        assertThat(await().pollDelay(SEVERAL_TURNS).until(condition, any -> true)).isTrue();
    }

    private void cut(Node from, Node to) {
        Link link = new Link(from.id, to.id);
        broken.add(link);
        Optional.ofNullable(accepted.get(link))
                .ifPresent(open -> open.close().syncUninterruptibly());
    }

    private RaftHostConfig configure(RaftHostConfig config) {
        PeerConnections breakable =
                new PeerConnections() {
                    @Override
                    public boolean admits(Channel channel, UUID peer) {
                        Link link = new Link(peer, config.peerId());
                        accepted.put(link, channel);
                        return !broken.contains(link);
                    }
                };
        return TestCluster.withTimes(config, NEVER, lease, breakable);
    }
}
