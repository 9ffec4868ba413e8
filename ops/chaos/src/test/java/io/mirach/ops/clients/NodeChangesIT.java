package io.mirach.ops.clients;

import static io.mirach.ops.clients.DevCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
        try (DevCluster cluster = DevCluster.start()) {
            cluster.mirach("volume", "create", "v", "--size", "2MiB");
            try (Rewriter client = new Rewriter(cluster)) {
                restartOneByOne(cluster, client);
                Command.Running added = startFourth(cluster);
                try {
                    cluster.mirach("node", "add", httpOf4(cluster));
                    assertThat(replicas(cluster, 2)).isEqualTo(2);
                    Command.Result drained = cluster.attempt("node", "drain", "node-2");
                    assertThat(drained.output()).contains("node-2 is empty");
                    assertThat(replicas(cluster, 4)).isEqualTo(2);
                    awaitRemoved(cluster, "node-2");
                    cluster.killNode(2);
                    assertWhole(cluster);

                    added.process().destroyForcibly().onExit().join();
                    deleteAll(work.resolve("node-4"));
                    added = startFourth(cluster);
                    assertThat(cluster.attempt("node", "add", httpOf4(cluster)).output())
                            .contains("CONFLICT", "--replace");
                    awaitAdded(cluster);
                    assertWhole(cluster);
                    client.awaitFurtherRound();

                    // What was made anew is needed for every majority now.
                    cluster.killNode(1);
                    client.awaitFurtherRound();
                    client.close();
                } finally {
                    added.close();
                }
            }
        }
    }

    private static void restartOneByOne(DevCluster cluster, Rewriter client) {
        List<Long> before = cluster.processes().stream().map(ProcessHandle::pid).toList();

        String told =
                cluster.command(
                                "node",
                                "restart",
                                "--rolling",
                                "--command",
                                "n={node}; " + cluster.devCommand() + " node restart ${n#node-}")
                        .run(Duration.ofMinutes(5));
        assertThat(told)
                .contains("node-1 is restarted", "node-2 is restarted", "node-3 is restarted");
        client.awaitFurtherRound();
        // All but the gateway.
        assertThat(cluster.processes().stream().map(ProcessHandle::pid))
                .hasSize(before.size())
                .filteredOn(before::contains)
                .hasSize(1);
        assertThat(cluster.mirach("status")).contains("health       OK");
    }

    private static void awaitRemoved(DevCluster cluster, String node) {
        awaitByCommand()
                .atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(cluster.attempt("node", "remove", node).output())
                                        .contains("is removed"));
    }

    /** Only once the cluster has noticed that the node as it was is gone. */
    private static void awaitAdded(DevCluster cluster) {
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

    private static String httpOf4(DevCluster cluster) {
        return "127.0.0.1:" + (cluster.basePort() + 37);
    }

    private Command.Running startFourth(DevCluster cluster) throws IOException {
        Path config = work.resolve("node-4.yaml");
        Files.write(
                config,
                List.of(
                        "name: node-4",
                        "data-dirs: [" + work.resolve("node-4") + "]",
                        "native-address: 127.0.0.1:" + (cluster.basePort() + 36),
                        "http-address: " + httpOf4(cluster),
                        "raft-address: 127.0.0.1:" + (cluster.basePort() + 38)));
        Command.Running running =
                cluster.command("node", "start", "--config", config.toString()).start();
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

    private static int replicas(DevCluster cluster, int node) {
        return cluster.mirach("node", "ls")
                .lines()
                .filter(line -> line.startsWith("node-" + node + " "))
                .map(line -> line.split(" {2,}")[4].strip())
                .mapToInt(Integer::parseInt)
                .sum();
    }

    /** All groups are whole, on other nodes than before, and equal. */
    private static void assertWhole(DevCluster cluster) {
        awaitByCommand()
                .atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(cluster.mirach("pg", "ls").lines().skip(1))
                                        .hasSize(2)
                                        .allMatch(
                                                line ->
                                                        line.contains("HEALTHY")
                                                                && line.contains("node-1")
                                                                && line.contains("node-3")
                                                                && line.contains("node-4")
                                                                && !line.contains("moves")));
        assertThat(cluster.mirach("pg", "verify", "all")).contains("pg1: EQUAL");
    }

    /** Writes the volume and reads it back, over and over, at a pace that leaves CPU to others. */
    private final class Rewriter implements AutoCloseable {
        private final DevCluster cluster;
        private final Thread thread = new Thread(this::run, "rewriter");
        private volatile boolean stopped;
        private volatile int rounds;
        private volatile Optional<Throwable> failure = Optional.empty();

        Rewriter(DevCluster cluster) {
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
                                    "--rate=2m",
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
            // The one under way may have begun earlier.
            await().atMost(SOON).until(() -> rounds >= before + 2 || failure.isPresent());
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
