package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.server.store.BlockVersions;
import io.mirach.server.store.StoreConfigs;
import io.mirach.testing.Rounds;
import io.netty.buffer.ByteBufAllocator;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Scattered overwrites, crashes and the cleaner: no block changes, and the space is bounded. */
class CleaningModelTest {
    private static final int BLOCKS = (int) (Commands.SIZE_BYTES / Block.BYTES);
    private static final int PER_EXTENT = Commands.BLOCKS_PER_EXTENT;

    @TempDir Path folder;
    private Replica replica;
    private final int[] versions = new int[BLOCKS];
    private int sequence;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Rounds.of(2, 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void blocksStayWhatTheyAreWhileTheirSegmentsGo(long seed) throws IOException {
        Random random = new Random(seed);
        try (Replica opened = new Replica(folder, StoreConfigs.unflushed())) {
            replica = opened;
            replica.apply(
                    Commands.open(Commands.VOLUME, Commands.HEAD),
                    Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
            for (int first = 0; first < BLOCKS; first += PER_EXTENT) {
                write(first, PER_EXTENT);
            }
            boolean sawOwnSegment = false;
            for (int round = 0; round < 40; round++) {
                for (int i = 0; i < 40; i++) {
                    int first = random.nextInt(BLOCKS);
                    write(first, Math.min(1 + random.nextInt(3), PER_EXTENT - first % PER_EXTENT));
                }
                // The cleaner begins, and the next round's writes or a crash meet it.
                replica.machine.checkpoint();
                if (random.nextInt(5) == 0) {
                    replica.restart();
                }
                assertAllRead(seed);
                sawOwnSegment |= segments().anyMatch(file -> file.getName().length() > 18);
            }
            assertThat(sawOwnSegment).isTrue();
            await().untilAsserted(
                            () -> {
                                replica.machine.checkpoint();
                                write(0, 1);
                                // Twice what lives, and the segments that the log still has.
                                assertThat(segments().mapToLong(File::length).sum())
                                        .isLessThan(2 * Commands.SIZE_BYTES + (600 << 10));
                            });
            replica.restart();
            assertAllRead(seed);
        }
    }

    private void write(int firstBlock, int blocks) {
        ByteBuffer data = ByteBuffer.allocate(blocks * Block.BYTES);
        sequence++;
        for (int i = 0; i < blocks; i++) {
            versions[firstBlock + i] = sequence * BLOCKS + firstBlock + i;
            data.putInt(i * Block.BYTES, versions[firstBlock + i]);
        }
        replica.apply(Commands.write((long) firstBlock * Block.BYTES, sequence, data.array()));
    }

    private void assertAllRead(long seed) {
        for (int first = 0; first < BLOCKS; first += PER_EXTENT) {
            int[] read =
                    BlockVersions.of(
                            replica.machine
                                    .store()
                                    .read(
                                            List.of(Commands.HEAD),
                                            PER_EXTENT,
                                            first,
                                            PER_EXTENT,
                                            ByteBufAllocator.DEFAULT));
            assertThat(read)
                    .as("seed %d, block %d", seed, first)
                    .isEqualTo(Arrays.copyOfRange(versions, first, first + PER_EXTENT));
        }
    }

    /** Files come and go meanwhile. */
    private Stream<File> segments() {
        return Stream.of(folder.resolve("segments").toFile().listFiles())
                .flatMap(family -> Stream.of(family.listFiles()));
    }
}
