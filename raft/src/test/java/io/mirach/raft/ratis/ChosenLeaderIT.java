package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ratis.TestCluster.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica comes to lead because it was chosen, and not because a leader was lost. */
class ChosenLeaderIT {
    @TempDir Path directory;

    @Test
    void successorsDoNotWaitOnceNoLeasesHold() {
        try (TestCluster cluster = new TestCluster(directory, 3, ChosenLeaderIT::patient)) {
            UUID group = cluster.createGroup();
            withoutLeases(cluster);
            for (String text : List.of("one", "two", "three")) {
                Node old = cluster.leader(group);
                Node next = cluster.followers(group).get(0);

                get(old.log(group).transferLeadership(next.id));

                get(next.log(group).propose(command(text)));
                get(next.log(group).readable());
                assertThat(old.log(group).readable()).isCompletedExceptionally();
            }
            assertThat(cluster.converged(group)).containsExactly("one", "two", "three");
        }
    }

    @Test
    void successorAnswersNothingBeforeItsStateMachineKnowsThatItLeads() {
        try (TestCluster cluster = new TestCluster(directory, 3, ChosenLeaderIT::patient)) {
            UUID group = cluster.createGroup();
            withoutLeases(cluster);
            Node old = cluster.leader(group);
            Node next = cluster.followers(group).get(0);
            CompletableFuture<Void> heard = new CompletableFuture<>();
            next.machine(group).roleHeard = heard;
            try {
                get(old.log(group).transferLeadership(next.id));
                CompletableFuture<Void> read = next.log(group).readable();

                await().during(Duration.ofSeconds(1)).until(() -> !read.isDone());
                heard.complete(null);
                get(read);
            } finally {
                heard.complete(null);
            }
        }
    }

    @Test
    void newGroupsElectWhoWasChosen() {
        try (TestCluster cluster = new TestCluster(directory, 3, ChosenLeaderIT::patient)) {
            Map<UUID, Node> chosen = new HashMap<>();
            for (int i = 0; i < 6; i++) {
                Node first = cluster.nodes.get(i % 3);
                RaftGroupMembers members = createOnAllBut(first, cluster);
                get(first.host.createGroup(members));
                chosen.put(members.groupId(), first);
            }

            chosen.forEach((group, first) -> assertThat(cluster.leader(group)).isSameAs(first));
        }
    }

    @Test
    void anotherLeadsIfTheChosenOneNeverComes() {
        try (TestCluster cluster = new TestCluster(directory, 3, TestCluster::quick)) {
            Node first = cluster.nodes.get(0);
            first.stop();

            UUID group = createOnAllBut(first, cluster).groupId();

            get(cluster.leader(group).log(group).propose(command("without it")));
            assertThat(cluster.converged(group)).containsExactly("without it");
        }
    }

    @Test
    void oneThatStandsLastLeadsIfNoOtherCan() {
        try (TestCluster cluster = new TestCluster(directory, 3, TestCluster::quick)) {
            Node absent = cluster.nodes.get(0);
            absent.stop();
            UUID group = createOnAllBut(absent, cluster).groupId();
            cluster.nodes
                    .subList(1, 3)
                    .forEach(node -> node.host.standLast(group, Duration.ofSeconds(2)));

            assertThat(cluster.leader(group)).isNotSameAs(absent);
        }
    }

    private static RaftGroupMembers createOnAllBut(Node first, TestCluster cluster) {
        UUID group = UUID.randomUUID();
        var members =
                new RaftGroupMembers(group, cluster.members(group).peers(), Optional.of(first.id));
        cluster.nodes.stream()
                .filter(node -> node != first)
                .forEach(node -> get(node.host.createGroup(members)));
        return members;
    }

    private static void withoutLeases(TestCluster cluster) {
        cluster.nodes.forEach(node -> node.host.readLease().noLeasesHold());
    }

    /** Nobody waits this lease out, and a busy machine brings no elections. */
    private static RaftHostConfig patient(RaftHostConfig config) {
        return TestCluster.withTimes(config, Duration.ofSeconds(4), Duration.ofHours(1));
    }
}
