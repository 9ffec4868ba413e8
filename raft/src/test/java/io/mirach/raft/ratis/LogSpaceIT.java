package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.LogSpace;
import io.mirach.raft.RaftHostConfig;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logs on a disk that has only as much space as the test says. */
class LogSpaceIT implements LogSpace {
    private static final int MIB = 1 << 20;

    @TempDir Path directory;
    private final AtomicInteger refusals = new AtomicInteger();
    private volatile Runnable beforePurge = () -> {};
    private volatile boolean full;
    private volatile long shareBytes = Long.MAX_VALUE;

    @Override
    public long shareBytes() {
        if (Thread.currentThread().getName().startsWith("mirach-checkpoint")) {
            beforePurge.run();
        }
        return shareBytes;
    }

    @Override
    public boolean grant(UUID groupId, long bytes, boolean isBacklog) {
        if (full && isBacklog) {
            refusals.incrementAndGet();
            return false;
        }
        return true;
    }

    private RaftHostConfig onThisDisk(RaftHostConfig config) {
        return new RaftHostConfig(
                config.peerId(),
                config.storageDir(),
                config.address(),
                config.electionTimeoutMin(),
                config.electionTimeoutMax(),
                config.readLease(),
                config.readLeaseInterval(),
                config.maxEntryBytes(),
                config.maxEntriesInFlight(),
                config.maxQueuedBytes(),
                config.checkpointBytes(),
                config.logRetentionBytes(),
                config.connections(),
                config.memory(),
                this);
    }

    @Test
    void aReturningFollowerWithoutSpaceIsOfferedABackfillOrCatchesUpLater() {
        try (TestCluster cluster = new TestCluster(directory, 3, this::onThisDisk)) {
            UUID group = cluster.createGroup();
            cluster.write(group, "first");
            cluster.converged(group);
            TestCluster.Node away = cluster.followers(group).get(0);
            away.stop();
            IntStream.range(0, 40).forEach(i -> cluster.write(group, i + "x".repeat(4096)));
            full = true;
            away.start();
            await().atMost(TestCluster.PATIENCE).until(() -> refusals.get() > 3);
            cluster.write(group, "the others go on");
            assertThat(away.log(group).applied().index()).isLessThan(20);
            await().atMost(TestCluster.PATIENCE)
                    .until(() -> away.backfillNotices.stream().anyMatch(at -> at.index() > 40));

            full = false;
            assertThat(cluster.converged(group)).contains("the others go on");
            assertThat(away.failures).isEmpty();
        }
    }

    @Test
    void anIdleLogShrinksToItsShare() {
        try (TestCluster cluster = new TestCluster(directory, 1, this::onThisDisk)) {
            UUID group = cluster.createGroup();
            IntStream.range(0, 32).forEach(i -> cluster.write(group, i + "x".repeat(MIB)));
            TestCluster.Node node = cluster.leader(group);
            assertThat(node.log(group).status().logBytes()).isGreaterThan(32 * MIB);
            shareBytes = MIB;
            node.host.shortenLogs();
            await().atMost(TestCluster.PATIENCE)
                    .until(() -> node.log(group).status().logBytes() < 17 * MIB);
        }
    }

    @Test
    void closingWaitsForAPurgeUnderWay() {
        CompletableFuture<Void> purging = new CompletableFuture<>();
        CompletableFuture<String> endedFirst = new CompletableFuture<>();
        beforePurge =
                () -> {
                    purging.complete(null);
                    endedFirst.completeOnTimeout("purge", 2, TimeUnit.SECONDS).join();
                };
        shareBytes = MIB;
        try (TestCluster cluster = new TestCluster(directory, 1, this::onThisDisk)) {
            cluster.write(cluster.createGroup(), "x".repeat(MIB));
            TestCluster.get(purging);
        }
        endedFirst.complete("close");
        assertThat(endedFirst).isCompletedWithValue("purge");
    }
}
