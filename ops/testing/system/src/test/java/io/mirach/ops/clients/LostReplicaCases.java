package io.mirach.ops.clients;

import static io.mirach.ops.clients.TestCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that finds a flipped bit in one of its logs gets the replica anew from the others. */
abstract class LostReplicaCases {
    private static final Duration SOON = Duration.ofMinutes(2);
    // Enough to close a segment, and less than a log keeps even on a small disk.
    private static final int VOLUME_BYTES = 12 << 20;

    @TempDir Path work;

    private final long seed = ThreadLocalRandom.current().nextLong();

    @Test
    void replicaWithADamagedLogIsSetAsideAndRebuilt() throws IOException {
        RealClient.require("nbdcopy");
        System.out.println("LostReplicaCases seed " + seed);
        TestCluster cluster = SharedCluster.get();
        // One extent, so that one log gets all writes.
        cluster.createVolume("v", VOLUME_BYTES, 16 << 20);
        write(cluster, 1);
        Path segment = awaitClosedSegment(cluster);
        cluster.expectErrors("here is lost: entry 0, .* is damaged");
        cluster.killNode(3);
        flipABit(segment);
        byte[] flipped = Files.readAllBytes(segment);
        cluster.startNode(3);
        await().atMost(SOON).untilAsserted(() -> assertThat(keptAside(cluster)).hasSize(1));

        // It serves all along.
        assertHolds(cluster, 1);
        write(cluster, 2);
        assertHolds(cluster, 2);
        awaitHealthy(cluster);

        // The replica that was made anew is needed for every majority now.
        cluster.killNode(1);
        write(cluster, 3);
        assertHolds(cluster, 3);
        cluster.startNode(1);
        awaitHealthy(cluster);
        // It votes, and comes up again, with what it has now.
        cluster.killNode(3);
        cluster.startNode(3);
        awaitHealthy(cluster);
        assertHolds(cluster, 3);
        // Only now does the folder keep its name: it is renamed when the new replica is there.
        assertThat(keptAside(cluster)).hasSize(1);
        assertThat(keptAside(cluster).get(0).resolve("current").resolve(segment.getFileName()))
                .hasBinaryContent(flipped);
        // Made anew already, it may have a segment of that name.
        assertThat(segment)
                .satisfiesAnyOf(
                        gone -> assertThat(gone).doesNotExist(),
                        anew -> assertThat(Files.readAllBytes(anew)).isNotEqualTo(flipped));
    }

    private static void awaitHealthy(TestCluster cluster) {
        awaitByCommand()
                .atMost(SOON)
                .untilAsserted(
                        () -> {
                            assertThat(status(cluster))
                                    .contains("3 of 3 up")
                                    .doesNotContain("REPLICA_", "PG_");
                            assertThat(cluster.mirach("pg", "ls").lines().skip(1))
                                    .allMatch(line -> line.contains("HEALTHY"));
                        });
    }

    private static List<Path> keptAside(TestCluster cluster) throws IOException {
        try (Stream<Path> files = Files.list(cluster.node(3).dataDir().resolve("raft"))) {
            return files.filter(file -> isNamed(file, "(lost|replaced)-.*")).toList();
        }
    }

    /** Whatever its exit code says of the cluster's health. */
    private static String status(TestCluster cluster, String... options) {
        String[] words =
                Stream.concat(Stream.of("status"), Stream.of(options)).toArray(String[]::new);
        return cluster.attempt(words).output();
    }

    private byte[] content(int version) {
        byte[] content = new byte[VOLUME_BYTES];
        new Random(seed + version).nextBytes(content);
        return content;
    }

    private void write(TestCluster cluster, int version) throws IOException {
        Path image = Files.write(work.resolve("written.img"), content(version));
        Command.of("nbdcopy", image.toString(), cluster.uri("v")).run(SOON);
    }

    private void assertHolds(TestCluster cluster, int version) throws IOException {
        Path copy = work.resolve("read.img");
        Files.deleteIfExists(copy);
        Command.of("nbdcopy", cluster.uri("v"), copy.toString()).run(SOON);
        assertThat(Files.readAllBytes(copy)).isEqualTo(content(version));
    }

    /** Node 3 may lag behind the majority, and the open end of its log may be torn or blank. */
    private static Path awaitClosedSegment(TestCluster cluster) {
        Path logs = cluster.node(3).dataDir().resolve("raft");
        // By the files: the indexes in 'pg ls' are from reports, which may predate the writes.
        List<Path> candidates =
                cluster.admin().placementGroups().stream()
                        .filter(each -> each.id() > 0)
                        .map(each -> logs.resolve(each.raftGroupId() + "/current"))
                        .toList();
        return await().atMost(SOON)
                .until(() -> firstSegmentOfWrittenLog(candidates), Optional::isPresent)
                .orElseThrow();
    }

    /** A change of leader also closes a segment, but only the volume's writes fill one. */
    private static Optional<Path> firstSegmentOfWrittenLog(List<Path> logs) throws IOException {
        for (Path log : logs) {
            List<Path> closed;
            try (Stream<Path> files = Files.list(log)) {
                closed = files.filter(file -> isNamed(file, "log_[0-9]+-[0-9]+")).toList();
            }
            if (closed.stream().mapToLong(file -> file.toFile().length()).sum()
                    > VOLUME_BYTES / 4) {
                return closed.stream().filter(file -> isNamed(file, "log_0-[0-9]+")).findFirst();
            }
        }
        return Optional.empty();
    }

    private static boolean isNamed(Path file, String pattern) {
        return file.getFileName().toString().matches(pattern);
    }

    private static void flipABit(Path segment) throws IOException {
        byte[] bytes = Files.readAllBytes(segment);
        // In the first entry: after an early change of leader the segment has little else.
        bytes[64] ^= 0x10;
        Files.write(segment, bytes);
    }
}
