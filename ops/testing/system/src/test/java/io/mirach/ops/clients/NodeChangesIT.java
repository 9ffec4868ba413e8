package io.mirach.ops.clients;

import static io.mirach.ops.clients.TestCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Network;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes restart, come, are emptied and go, and one loses its disk, while a client writes and reads
 * back what it wrote.
 */
class NodeChangesIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    @TempDir Path work;

    @Test
    void clientNoticesNothingOfNodesThatRestartComeAndGo() throws Exception {
        RealClient.require("fio");
        try (TestCluster cluster = new TestCluster(work)) {
            cluster.start();
            // In all placement groups.
            cluster.createVolume("v", 2 << 20, Volume.MIN_EXTENT_BYTES);
            try (Rewriter client = new Rewriter(cluster)) {
                restartOneByOne(cluster, client);

                Command.Running added = startFourth(cluster);
                cluster.mirach("node", "add", httpOf4(cluster));
                assertThat(replicas(cluster, 2)).isPositive();
                assertThat(cluster.mirach("node", "drain", "node-2")).contains("node-2 is empty");
                assertThat(replicas(cluster, 2)).isZero();
                awaitRemoved(cluster, "node-2");
                cluster.killNode(2);
                assertWhole(cluster);

                added.process().destroyForcibly().onExit().join();
                deleteAll(work.resolve("node-4"));
                startFourth(cluster);
                assertThat(cluster.attempt("node", "add", httpOf4(cluster)).output())
                        .contains("CONFLICT", "--replace");
                awaitAdded(cluster);
                assertWhole(cluster);

                client.awaitFurtherRound();
                // What was made anew is needed for every majority now.
                cluster.killNode(1);
                client.awaitFurtherRound();
            }
        }
    }

    /** The restart command names the node in a file, and waits until this test has deleted it. */
    private void restartOneByOne(TestCluster cluster, Rewriter client) throws Exception {
        String command = "f=%s/{node}.restart; touch $f; while [ -e $f ]; do sleep 0.1; done";
        List<ClusterNode> left = new ArrayList<>(cluster.processes().nodes());
        try (Command.Running rolling =
                cluster.command(
                                "node",
                                "restart",
                                "--rolling",
                                "--command",
                                command.formatted(work))
                        .start()) {
            while (!left.isEmpty()) {
                ClusterNode next =
                        await().atMost(SOON)
                                .failFast(
                                        () ->
                                                assertThat(rolling.process().isAlive())
                                                        .as(rolling.output())
                                                        .isTrue())
                                .until(
                                        () ->
                                                left.stream()
                                                        .filter(node -> Files.exists(order(node)))
                                                        .findAny(),
                                        Optional::isPresent)
                                .orElseThrow();
                next.stop();
                cluster.startNode(next.number());
                Files.delete(order(next));
                left.remove(next);
            }
            Command.Result told = rolling.end(SOON);
            assertThat(told.exitCode()).as(told.output()).isZero();
            assertThat(told.output())
                    .contains("node-1 is restarted", "node-2 is restarted", "node-3 is restarted");
        }
        client.awaitFurtherRound();
        assertThat(cluster.mirach("status")).contains("health       OK");
    }

    private Path order(ClusterNode node) {
        return work.resolve(node.name() + ".restart");
    }

    private static void awaitRemoved(TestCluster cluster, String node) {
        awaitByCommand()
                .atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(cluster.attempt("node", "remove", node).output())
                                        .contains("is removed"));
    }

    /** Only once the cluster has noticed that the node as it was is gone. */
    private static void awaitAdded(TestCluster cluster) {
        awaitByCommand()
                .atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(
                                                cluster.attempt(
                                                                "node",
                                                                "add",
                                                                httpOf4(cluster),
                                                                "--replace")
                                                        .output())
                                        .contains("is in service"));
    }

    private static String httpOf4(TestCluster cluster) {
        return cluster.processes().network().httpAddress(4);
    }

    private Command.Running startFourth(TestCluster cluster) throws IOException {
        Network network = cluster.processes().network();
        Path config =
                cluster.writeConfig(
                        "node-4",
                        "data-dirs: [" + work.resolve("node-4") + "]",
                        "native-address: " + network.nativeAddress(4),
                        "http-address: " + network.httpAddress(4),
                        "raft-address: " + network.raftAddress(4),
                        "limits: {busy-poll: false}");
        Command.Running running =
                cluster.startProcess(TestCluster.QUICK_START, "node start --config " + config);
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(running.output()).contains("serves HTTP"));
        return running;
    }

    private static void deleteAll(Path root) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    private static int replicas(TestCluster cluster, int node) {
        return cluster.mirach("node", "ls")
                .lines()
                .filter(line -> line.startsWith("node-" + node + " "))
                .map(line -> line.split(" {2,}")[4].strip())
                .mapToInt(Integer::parseInt)
                .sum();
    }

    /** All groups are whole, on other nodes than before, and equal. */
    private static void assertWhole(TestCluster cluster) {
        awaitByCommand()
                .atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(cluster.mirach("pg", "ls").lines().skip(1))
                                        .hasSizeGreaterThan(Cluster.DEFAULT_GROUPS)
                                        .allMatch(
                                                line ->
                                                        line.contains("HEALTHY")
                                                                && line.contains("node-1")
                                                                && line.contains("node-3")
                                                                && line.contains("node-4")
                                                                && !line.contains("moves")));
        assertThat(cluster.mirach("pg", "verify", "all")).contains("pg1: EQUAL", "pg8: EQUAL");
    }

    /** Writes the volume and reads it back, over and over, at a pace that leaves CPU to others. */
    private final class Rewriter implements AutoCloseable {
        private final TestCluster cluster;
        private final Thread thread = new Thread(this::run, "rewriter");
        private volatile boolean stopped;
        private volatile boolean awaited;
        private volatile int rounds;
        private volatile Optional<Throwable> failure = Optional.empty();

        Rewriter(TestCluster cluster) {
            this.cluster = cluster;
            thread.start();
        }

        private void run() {
            try {
                while (!stopped) {
                    Command.of(
                                    "fio",
                                    "--name=round",
                                    "--thread",
                                    "--ioengine=nbd",
                                    "--uri=" + cluster.uri("v"),
                                    "--size=2m",
                                    "--rw=write",
                                    "--bs=64k",
                                    "--iodepth=4",
                                    awaited ? "--rate=2m" : "--rate=512k",
                                    "--verify=pattern",
                                    "--verify_pattern=0x7%07x%%o".formatted(rounds),
                                    "--verify_fatal=1",
                                    "--verify_state_save=0")
                            .run(SOON);
                    rounds++;
                }
            } catch (Throwable e) {
                failure = Optional.of(e);
            }
        }

        void awaitFurtherRound() {
            int before = rounds;
            awaited = true;
            // The one under way may have begun earlier.
            await().atMost(SOON).until(() -> rounds >= before + 2 || failure.isPresent());
            awaited = false;
            assertThat(failure).isEmpty();
        }

        @Override
        public void close() throws InterruptedException {
            stopped = true;
            thread.join();
            assertThat(failure).isEmpty();
        }
    }
}
