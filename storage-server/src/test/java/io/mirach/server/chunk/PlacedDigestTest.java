package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks that are read from segments in batches hash as values of RocksDB do. */
class PlacedDigestTest {
    private static final int BLOCKS = 100;

    private record Found(String sha256, List<String> damage) {}

    private Replica placed;
    private Replica values;

    @BeforeEach
    void open(@TempDir Path dir) {
        placed = new Replica(dir.resolve("placed"), StoreConfigs.unflushed());
        values = new Replica(dir.resolve("values"), StoreConfigs.unflushed());
        values.sharesFiles = false;
        placed.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
        int sequence = 0;
        for (int block : new Random(1).ints(0, BLOCKS).distinct().limit(BLOCKS).toArray()) {
            placed.apply(Commands.write(block * 4096L, ++sequence, content(block)));
        }
        // A value and a hole among the places.
        placed.apply(Commands.write(9 * 4096 + 512, ++sequence, Commands.filled(512, 200)));
        placed.apply(Commands.zero(11 * 4096, ++sequence, 4096));
        values.follow(placed);
    }

    @AfterEach
    void close() {
        placed.close();
        values.close();
    }

    @Test
    void intactBlocksHaveTheSameDigest() {
        assertThat(read(placed)).isEqualTo(read(values));
        assertThat(read(placed).damage).isEmpty();
    }

    @Test
    void everyDamagedBlockIsLeftOutAndReportedInOrder() {
        List<Integer> flipped = List.of(0, 3, 5, 6, 40, BLOCKS - 1);
        tamper(placed, dir -> flipped.forEach(block -> flipInSegment(dir, block)));
        tamper(
                values,
                dir ->
                        flipped.forEach(
                                block ->
                                        StoreTampering.damageBlock(
                                                dir, Replica.GROUP, Commands.HEAD, block)));
        for (Replica each : List.of(placed, values)) {
            tamper(each, dir -> StoreTampering.removeBlock(dir, Replica.GROUP, Commands.HEAD, 4));
        }
        Found found = read(placed);
        assertThat(found).isEqualTo(read(values));
        assertThat(found.damage)
                .hasSize(7)
                .startsWith(
                        "block 0 of layer 100 is not intact",
                        "block 3 of layer 100 is not intact",
                        "block 4 of layer 100 is not there, or not readable",
                        "block 5 of layer 100 is not intact");
    }

    @Test
    void blocksOfALostSegmentAreReported() throws IOException {
        for (Path segment : segments(placed.dir)) {
            Files.write(segment, new byte[0]);
        }
        // The value and the hole lie in no segment, nor does each seventh entry of a LogFolder.
        assertThat(read(placed).damage)
                .hasSize(BLOCKS - 2 - BLOCKS / 7)
                .allMatch(how -> how.endsWith("is not there, or not readable"));
    }

    private static byte[] content(int block) {
        byte[] data = new byte[Block.BYTES];
        new Random(block).nextBytes(data);
        return data;
    }

    private static void tamper(Replica replica, Consumer<Path> change) {
        replica.machine.checkpoint();
        replica.closeStores();
        change.accept(replica.dir);
        replica.openStores();
    }

    private static void flipInSegment(Path dir, int block) {
        try {
            for (Path segment : segments(dir)) {
                byte[] bytes = Files.readAllBytes(segment);
                int at =
                        new String(bytes, StandardCharsets.ISO_8859_1)
                                .indexOf(new String(content(block), StandardCharsets.ISO_8859_1));
                if (at >= 0) {
                    bytes[at + 2000] ^= 4;
                    Files.write(segment, bytes);
                    return;
                }
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        throw new AssertionError("block " + block + " lies in no segment");
    }

    private static List<Path> segments(Path dir) throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("segments"))) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private static Found read(Replica replica) {
        List<String> damage = new ArrayList<>();
        try (StateExport state = replica.machine.export()) {
            return new Found(StateDigests.read(state, e -> damage.add(e.getMessage())), damage);
        }
    }
}
