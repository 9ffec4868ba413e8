package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.PATIENCE;
import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RaftMemory;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ratis.TestCluster.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAccumulator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose budgets are smaller than one entry. */
class SmallMemoryIT {
    private static final int MIB = 1 << 20;

    @TempDir Path directory;
    private final Map<UUID, RaftMemory> memories = new ConcurrentHashMap<>();

    private RaftHostConfig withHeap(RaftHostConfig config, long heapBytes) {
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
                memories.computeIfAbsent(config.peerId(), id -> new RaftMemory(heapBytes, MIB)),
                config.space());
    }

    /** Whoever leads. */
    private static void write(TestCluster cluster, UUID group, int mebibytes) {
        for (int i = 0; i < mebibytes; i++) {
            String text = i + "x".repeat(MIB);
            await().atMost(PATIENCE)
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptionsMatching(
                            e ->
                                    e instanceof RefusedException
                                            || e instanceof OutcomeUnknownException)
                    .until(
                            () ->
                                    get(cluster.leader(group).log(group).propose(command(text)))
                                            != null);
        }
    }

    @Test
    void followerCatchesUpFromFilesWithOneEntryOfEachGroupInMemory() {
        LongAccumulator peak = new LongAccumulator(Math::max, 0);
        try (TestCluster cluster = new TestCluster(directory, 3, config -> withHeap(config, MIB))) {
            List<UUID> groups = List.of(cluster.createGroup(), cluster.createGroup());
            for (UUID group : groups) {
                write(cluster, group, 1);
                cluster.converged(group);
            }
            Node away = cluster.nodes.get(0);
            away.stop();
            groups.forEach(group -> write(cluster, group, 10));

            away.start();
            RaftMemory memory = memories.get(away.id);
            for (UUID group : groups) {
                away.machine(group)
                        .duringApply(() -> peak.accumulate(memory.entries().usedBytes()));
            }
            groups.forEach(group -> assertThat(cluster.converged(group)).hasSizeGreaterThan(10));

            assertThat(peak.get()).isLessThan(3 * MIB);
            assertThat(cluster.nodes).allMatch(node -> node.failures.isEmpty());
            await().atMost(PATIENCE)
                    .until(
                            () ->
                                    memories.values().stream()
                                            .allMatch(
                                                    each ->
                                                            each.entries().usedBytes() < MIB
                                                                    && each.proposals().usedBytes()
                                                                            == 0));
            assertThat(Thread.getAllStackTraces().keySet())
                    .noneMatch(thread -> thread.getName().matches(away.id + ".*cacheEviction.*"));
        }
    }

    @Test
    void logAndPinAreBoundedByEntries() {
        try (TestCluster cluster =
                new TestCluster(
                        directory,
                        1,
                        config -> withHeap(config, 1024),
                        LedgerStateMachine::discarding)) {
            UUID group = cluster.createGroup();
            Node node = cluster.leader(group);
            assertThat(memories.get(node.id).keptEntriesPerReplica()).isEqualTo(4);
            try (ReplicatedLog.LogPin pin = node.log(group).pin(0, () -> Long.MAX_VALUE)) {
                write(cluster, group, 40);
                await().atMost(PATIENCE)
                        .until(() -> node.replica(group).getRaftLog().getStartIndex() > 0);
            }
        }
    }
}
