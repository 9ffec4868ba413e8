package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.ratis.TestCluster.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A voter with an empty log looks like one whose disk was wiped, so its vote does not count. */
class EmptyVoterIT {
    @TempDir Path directory;
    private final UUID group = UUID.randomUUID();

    @Test
    void itHelpsToElectALeaderOnlyOnceItHasAnEntry() {
        try (TestCluster cluster = new TestCluster(directory, 3, TestCluster::quick)) {
            var members =
                    new RaftGroupMembers(
                            group,
                            cluster.nodes.stream().map(node -> node.peer).toList(),
                            Optional.empty());
            Node empty = cluster.nodes.get(2);
            List<Node> founders = cluster.nodes.subList(0, 2);
            founders.forEach(node -> get(node.host.createGroup(members)));
            Node lost = cluster.leader(group);
            Node whole = founders.get(1 - founders.indexOf(lost));
            get(lost.log(group).propose(command("first")));
            awaitFirst(whole);
            lost.stop();

            get(empty.host.createGroup(members));
            await().during(Duration.ofSeconds(3))
                    .atMost(TestCluster.PATIENCE)
                    .until(() -> !whole.log(group).leads() && !empty.log(group).leads());
            assertThat(empty.machine(group).commands()).isEmpty();

            lost.start();
            awaitFirst(empty);
            Node leader = cluster.leader(group);
            leader.stop();
            assertThat(cluster.leader(group)).isNotSameAs(leader);
        }
    }

    private void awaitFirst(Node node) {
        await().atMost(TestCluster.PATIENCE)
                .until(() -> node.machine(group).commands().contains("first"));
    }
}
