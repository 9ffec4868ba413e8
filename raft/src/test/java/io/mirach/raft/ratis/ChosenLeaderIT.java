package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ratis.TestCluster.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica comes to lead because it was chosen, and not because a leader was lost. */
class ChosenLeaderIT {
    @TempDir Path directory;

    @Test
    void successorsDoNotWaitForALeaseThatWasGivenUp() {
        try (TestCluster cluster = new TestCluster(directory, 3, ChosenLeaderIT::patient)) {
            UUID group = cluster.createGroup();
            for (String text : List.of("one", "two", "three")) {
                Node old = cluster.leader(group);
                Node next = cluster.followers(group).get(0);

                get(old.log(group).transferLeadership(next.id));

                get(next.log(group).propose(command(text)));
                get(next.log(group).readable(false));
                assertThat(old.log(group).readable(false)).isCompletedExceptionally();
            }
            assertThat(cluster.converged(group)).containsExactly("one", "two", "three");
        }
    }

    /** Nobody waits this lease out, and a busy machine brings no elections. */
    private static RaftHostConfig patient(RaftHostConfig config) {
        return TestCluster.withTimes(config, Duration.ofSeconds(4), Duration.ofHours(1));
    }
}
