package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.ratis.TestCluster.Node;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader is to hand over to a follower that has its whole log, and has just ended. */
class FailedTransferIT {
    private TestCluster cluster;
    private UUID group;
    private Node leader;
    private Node successor;

    @BeforeEach
    void loseTheSuccessor(@TempDir Path directory) throws Exception {
        cluster = new TestCluster(directory, 3, config -> config);
        group = cluster.createGroup();
        leader = cluster.leader(group);
        successor = cluster.followers(group).get(0);
        get(leader.log(group).propose(command("before")));
        RaftServer.Division replica = leader.replica(group);
        long last = replica.getRaftLog().getLastEntryTermIndex().getIndex();
        await().atMost(TestCluster.PATIENCE)
                .until(
                        () ->
                                Arrays.stream(replica.getInfo().getFollowerMatchIndices())
                                        .allMatch(match -> match == last));
        successor.stop();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void takesWritesAfterAFailureThatCameAtOnce() throws Exception {
        runCallsInTheCaller(leader.replica(group));

        assertThatThrownBy(() -> get(leader.log(group).transferLeadership(successor.id)))
                .hasMessageContaining("COMPLETED_EXCEPTIONALLY");

        assertTakesWrites();
    }

    @Test
    void aRefusedSecondOneLeavesTheFirstToItsTimeLimit() {
        Node other = cluster.followers(group).get(0);
        // Now it lags, and the leader waits for it.
        get(leader.log(group).propose(command("missed")));

        CompletableFuture<Throwable> first =
                ((RatisGroup<?>) leader.log(group))
                        .calls()
                        .transferLeadership(successor.id, Duration.ofSeconds(2))
                        .handle(RatisCalls::failure);
        CompletableFuture<Void> second = leader.log(group).transferLeadership(other.id);

        assertThatThrownBy(() -> get(second)).hasMessageContaining("a previous");
        assertThat(get(first)).hasMessageContaining("TIMED_OUT");
        assertTakesWrites();
    }

    @Test
    void writesGoOnWhileASuccessorThatLagsIsAwaited() {
        get(leader.log(group).propose(command("missed")));

        CompletableFuture<Void> moved = leader.log(group).transferLeadership(successor.id);
        do {
            get(leader.log(group).propose(command("meanwhile")));
        } while (!moved.isDone());

        assertThatThrownBy(() -> get(moved)).hasMessageContaining("too far behind");
        assertTakesWrites();
    }

    private void assertTakesWrites() {
        get(leader.log(group).propose(command("after")));
        assertThat(cluster.converged(group)).startsWith("before").endsWith("after");
    }

    /** As if the pool's thread were done before the caller gets a processor again. */
    private static void runCallsInTheCaller(RaftServer.Division replica) throws Exception {
        Method getter = replica.getClass().getDeclaredMethod("getServerExecutor");
        getter.setAccessible(true);
        ThreadPoolExecutor pool = (ThreadPoolExecutor) getter.invoke(replica);
        pool.setRejectedExecutionHandler(new ThreadPoolExecutor.CallerRunsPolicy());
        pool.setThreadFactory(task -> null);
        await().atMost(TestCluster.PATIENCE).until(() -> pool.getPoolSize() == 0);
    }
}
