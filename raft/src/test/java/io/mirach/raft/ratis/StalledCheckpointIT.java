package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.ratis.TestCluster.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower whose state machine applies at once, and ends no checkpoint. */
class StalledCheckpointIT {
    private static final int CHECKPOINT_BYTES = 1000;
    private static final int COMMANDS = 20;

    private final CompletableFuture<Void> healed = new CompletableFuture<>();
    private TestCluster cluster;
    private UUID group;
    private Node follower;

    @BeforeEach
    void stall(@TempDir Path directory) {
        cluster =
                new TestCluster(
                        directory,
                        3,
                        config ->
                                TestCluster.steady(
                                        FailoverIT.withCheckpointBytes(config, CHECKPOINT_BYTES)));
        group = cluster.createGroup();
        follower = cluster.followers(group).get(0);
        follower.machine(group).beforeCheckpoint(healed::join);
    }

    @AfterEach
    void stop() {
        healed.complete(null);
        cluster.close();
    }

    @Test
    void stopsApplyingUntilTheCheckpointEnds() {
        write(group, COMMANDS);

        assertHeldBackUntilHealed(group);
    }

    @Test
    void holdsBackAGroupWhoseCheckpointWaitsForItsTurn() {
        UUID other = cluster.createGroup();
        if (cluster.leader(other) == follower) {
            get(follower.log(other).transferLeadership(cluster.followers(other).get(0).id));
        }
        write(group, 2);
        await().atMost(TestCluster.PATIENCE)
                .until(() -> follower.machine(group).commands().size() == 2);

        write(other, COMMANDS);

        assertHeldBackUntilHealed(other);
    }

    private void write(UUID to, int count) {
        Node leader = cluster.leader(to);
        for (int i = 0; i < count; i++) {
            get(leader.log(to).propose(command("x".repeat(CHECKPOINT_BYTES))));
        }
    }

    private void assertHeldBackUntilHealed(UUID written) {
        // The wait shows as a slow disk.
        await().atMost(TestCluster.PATIENCE)
                .untilAsserted(
                        () -> {
                            assertThat(follower.machine(written).commands()).hasSize(4);
                            assertThat(follower.host.applyTime(UUID.randomUUID()))
                                    .isGreaterThan(Duration.ofSeconds(1));
                        });

        healed.complete(null);

        assertThat(cluster.converged(written)).hasSize(COMMANDS);
        assertThat(follower.failures).isEmpty();
    }
}
