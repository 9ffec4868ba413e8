package io.mirach.ops.clients;

import static io.mirach.ops.clients.TestCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.PgView;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Bits flip at rest in the blocks of two of three nodes. */
abstract class DamagedBlocksCases {
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int VOLUME_MIB = 2;
    private static final int PIECE_KIB = 2;
    private static final int FLIPS_PER_NODE = 12;
    // Neither a header nor a footer of a file: one that cannot be opened is another matter.
    private static final int FILE_EDGE_BYTES = 8192;

    private final long seed = ThreadLocalRandom.current().nextLong();
    private final Random random = new Random(seed);

    @Test
    void damagedBlocksAreNeverReadAndAreRepaired() throws Exception {
        RealClient.require("qemu-io");
        System.out.println("DamagedBlocksCases seed " + seed);
        TestCluster cluster = SharedCluster.get();
        cluster.createVolume("damaged", VOLUME_MIB << 20, Volume.MIN_EXTENT_BYTES);
        long begunMs = System.currentTimeMillis();
        qemuIo(cluster, "write");
        // Nodes that are stopped have written everything to their files.
        for (ClusterNode node : cluster.processes().nodes()) {
            node.stop();
        }
        for (int node : List.of(1, 2)) {
            List<Path> blobs = blobFiles(cluster.node(node), begunMs);
            for (int i = 0; i < FLIPS_PER_NODE; i++) {
                flipABit(blobs.get(random.nextInt(blobs.size())));
            }
        }
        cluster.expectErrors("is damaged here and not served until it is repaired");
        cluster.heal();

        // Leader or not: who has a damaged block does not return it.
        qemuIo(cluster, "read");
        qemuIo(cluster, "read");
        // Finds what no client has read there.
        awaitByCommand().atMost(SOON).untilAsserted(() -> cluster.mirach("pg", "verify", "all"));

        List<PgView.Member> replicas =
                cluster.admin().placementGroups().stream()
                        .flatMap(group -> group.members().stream())
                        .toList();
        assertThat(replicas)
                .allMatch(replica -> replica.damage().intact())
                .filteredOn(replica -> replica.damage().repairedBlocks() > 0)
                .extracting(PgView.Member::node)
                .containsOnly("node-1", "node-2");
        assertThat(cluster.mirach("status")).doesNotContain("REPLICA_");
        qemuIo(cluster, "read");
    }

    /**
     * Writes, or reads and compares, a pattern of its own per MiB, in parts of blocks, which
     * RocksDB keeps.
     */
    private static void qemuIo(TestCluster cluster, String verb) {
        List<String> words = new ArrayList<>(List.of("qemu-io", "-f", "raw"));
        for (int at = 0; at < VOLUME_MIB << 10; at += PIECE_KIB) {
            words.add("-c");
            words.add(verb + " -P " + ((at >> 10) + 1) + " " + at + "k " + PIECE_KIB + "k");
        }
        words.add(cluster.uri("damaged"));
        assertThat(Command.of(words).run(SOON)).doesNotContain("failed", "error");
    }

    private static List<Path> blobFiles(ClusterNode node, long sinceMs) throws IOException {
        try (Stream<Path> files = Files.walk(node.dataDir())) {
            List<Path> found =
                    files.filter(file -> file.toString().endsWith(".blob"))
                            .filter(file -> file.toFile().lastModified() >= sinceMs)
                            .filter(file -> file.toFile().length() > 8 * FILE_EDGE_BYTES)
                            .toList();
            assertThat(found).isNotEmpty();
            return found;
        }
    }

    private void flipABit(Path blobs) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(blobs.toFile(), "rw")) {
            long at =
                    FILE_EDGE_BYTES
                            + (long) (random.nextDouble() * (file.length() - 2 * FILE_EDGE_BYTES));
            file.seek(at);
            int before = file.read();
            file.seek(at);
            file.write(before ^ 1 << random.nextInt(8));
        }
    }
}
