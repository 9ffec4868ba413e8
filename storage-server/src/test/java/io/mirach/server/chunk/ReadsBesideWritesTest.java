package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.server.TestRecords;
import io.mirach.server.store.BlockVersions;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.read.BlockRun;
import io.mirach.testing.Rounds;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks move between the log and RocksDB while they are read, from memory and from there. */
class ReadsBesideWritesTest {
    private static final int BLOCKS = LoggedStripe.BLOCKS;
    private static final int EXTENT_BYTES = 1 << 20;
    private static final int VERSIONS = Rounds.of(3000, 300);

    @TempDir Path folder;
    private Replica replica;
    private long sequence;
    private volatile int acknowledged;
    private volatile boolean over;

    @BeforeEach
    void open() {
        replica = new Replica(folder, StoreConfigs.unflushed());
        replica.apply(
                Commands.order(
                        TestRecords.openVolume(
                                Commands.PG,
                                Commands.VOLUME,
                                EXTENT_BYTES,
                                EXTENT_BYTES,
                                Commands.allSlots(),
                                Commands.HEAD)),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private void write(int firstBlock, int blocks, int version) {
        ByteBuffer data = ByteBuffer.allocate(blocks * Block.BYTES);
        for (int i = 0; i < blocks; i++) {
            data.putInt(i * Block.BYTES, version);
        }
        replica.apply(
                Commands.write(
                        Commands.identity(0, ++sequence),
                        (long) firstBlock * Block.BYTES,
                        data.array(),
                        false));
    }

    /** The version of each block; 0 for a hole. */
    private int[] read(int firstBlock, int blocks) {
        return BlockVersions.of(
                replica.machine
                        .store()
                        .read(
                                List.of(Commands.HEAD),
                                EXTENT_BYTES / Block.BYTES,
                                firstBlock,
                                blocks,
                                ByteBufAllocator.DEFAULT));
    }

    /** As a node with several data dirs reads. */
    private int[] readMemoryFirst(int firstBlock, int blocks) {
        return fromMemory(firstBlock, blocks).orElseGet(() -> read(firstBlock, blocks));
    }

    private Optional<int[]> fromMemory(int firstBlock, int blocks) {
        return BlockVersions.inMemory(
                replica.machine.store(),
                new BlockRun(
                        List.of(Commands.HEAD), EXTENT_BYTES / Block.BYTES, firstBlock, blocks));
    }

    @Test
    void readsFillTheCacheAndWritesOnlyKeepItCurrent() {
        write(0, BLOCKS, 1);
        assertThat(fromMemory(0, 1)).isEmpty();
        assertThat(read(0, 4)).containsOnly(1);
        assertThat(fromMemory(0, 4).orElseThrow()).containsExactly(1, 1, 1, 1);
        write(2, 4, 2);
        assertThat(fromMemory(0, 4).orElseThrow()).containsExactly(1, 1, 2, 2);
        assertThat(fromMemory(4, 1)).isEmpty();
        replica.sharesFiles = false;
        write(0, 1, 3);
        assertThat(fromMemory(0, 1)).isEmpty();
        assertThat(read(0, 2)).containsExactly(3, 1);
    }

    @Test
    void oneReadFindsBlocksInTheLogInRocksDbAndNowhere() {
        write(0, BLOCKS + 8, 1);
        replica.sharesFiles = false;
        write(3, 2, 2);
        write(BLOCKS + 9, 1, 3);
        int[] expected = new int[BLOCKS + 11];
        Arrays.fill(expected, 0, BLOCKS + 8, 1);
        Arrays.fill(expected, 3, 5, 2);
        expected[BLOCKS + 9] = 3;
        assertEveryRangeReads(expected);
        replica.restart();
        assertEveryRangeReads(expected);
    }

    private void assertEveryRangeReads(int[] expected) {
        for (int from = 0; from < expected.length; from++) {
            for (int to = from + 1; to <= expected.length; to++) {
                assertThat(read(from, to - from)).isEqualTo(Arrays.copyOfRange(expected, from, to));
            }
        }
    }

    /** The last block of a stripe is read alone, and with its neighbours on either side. */
    @Test
    void noReadGoesBackOrSeesHalfOfAWrite() {
        readWhile(
                version -> {
                    int blocks = version % 3 == 0 ? 2 : 8;
                    replica.sharesFiles = version % 4 != 0;
                    write(BLOCKS - blocks, blocks, version);
                },
                2);
    }

    @Test
    void norDoesOneWhoseWriteSpansTwoStripes() {
        write(BLOCKS - 2, 4, 1);
        readWhile(version -> write(BLOCKS - 2, 4, version), 3);
    }

    /**
     * @param alike how many of the blocks that are read together each write has
     */
    private void readWhile(IntConsumer writer, int alike) {
        write(BLOCKS - 8, 8, 1);
        CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> readUntilOver(alike));
        try {
            for (int version = 2; version <= VERSIONS && !reader.isDone(); version++) {
                writer.accept(version);
                acknowledged = version;
            }
        } finally {
            over = true;
            reader.join();
        }
        assertThat(read(BLOCKS - 1, 1)).containsExactly(VERSIONS);
    }

    private void readUntilOver(int alike) {
        int seen = 1;
        for (int turn = 0; !over; turn++) {
            int least = Math.max(seen, acknowledged);
            int blocks = 1 + turn % 3;
            int first = blocks == 1 ? BLOCKS - 1 : BLOCKS - 2;
            int[] versions = turn % 2 == 0 ? read(first, blocks) : readMemoryFirst(first, blocks);
            seen = versions[0];
            assertThat(seen).isGreaterThanOrEqualTo(least);
            assertThat(Arrays.copyOf(versions, Math.min(blocks, alike))).containsOnly(seen);
        }
    }
}
