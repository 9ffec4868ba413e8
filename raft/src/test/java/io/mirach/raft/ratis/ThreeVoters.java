package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ratis.TestCluster.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A group of three voters, whose members a test changes. */
abstract class ThreeVoters {
    // Several election timeouts.
    static final Duration A_WHILE = Duration.ofSeconds(3);

    @TempDir Path directory;
    TestCluster cluster;
    UUID group;
    Node leader;
    Node other;
    Node third;

    @BeforeEach
    void threeVoters() {
        form(directory, TestCluster::quick);
    }

    /** Begins anew, for a test whose leader must stay. */
    void withASteadyLeader() {
        cluster.close();
        form(directory.resolve("steady"), TestCluster::steady);
    }

    private void form(Path folder, UnaryOperator<RaftHostConfig> times) {
        cluster = new TestCluster(folder, 3, times);
        group = cluster.createGroup();
        leader = cluster.leader(group);
        List<Node> others = cluster.nodes.stream().filter(node -> node != leader).toList();
        other = others.get(0);
        third = others.get(1);
        write("before");
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    static Set<UUID> ids(Collection<Node> nodes) {
        return nodes.stream().map(node -> node.id).collect(Collectors.toSet());
    }

    static List<Peer> peers(Collection<Node> nodes) {
        return nodes.stream().map(node -> node.peer).toList();
    }

    CompletableFuture<LogPosition> ask(
            Node asked, List<Node> expected, List<Node> voters, List<Node> learners) {
        return asked.log(group).changeMembers(ids(expected), peers(voters), peers(learners));
    }

    /** Asks whoever leads until it is so. */
    LogPosition change(List<Node> expected, List<Node> voters, List<Node> learners) {
        List<LogPosition> done = new ArrayList<>();
        await().atMost(TestCluster.PATIENCE)
                .until(
                        () -> {
                            try {
                                done.add(
                                        get(
                                                ask(
                                                        cluster.leader(group),
                                                        expected,
                                                        voters,
                                                        learners)));
                                return true;
                            } catch (RefusedException | OutcomeUnknownException e) {
                                return false;
                            } catch (MembersRefusedException e) {
                                assertThat(e.reason())
                                        .isEqualTo(MembersRefusedException.Reason.CHANGE_UNDER_WAY);
                                return false;
                            }
                        });
        return done.get(0);
    }

    void write(String text) {
        await().atMost(TestCluster.PATIENCE)
                .until(
                        () -> {
                            try {
                                get(cluster.leader(group).log(group).propose(command(text)));
                                return true;
                            } catch (RefusedException | OutcomeUnknownException e) {
                                return false;
                            }
                        });
    }

    LogPosition removeThird() {
        return change(List.of(leader, other, third), List.of(leader, other), List.of());
    }

    Members membersAt(Node node) {
        return node.log(group).status().members();
    }
}
