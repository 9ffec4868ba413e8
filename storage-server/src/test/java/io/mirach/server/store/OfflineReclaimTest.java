package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.direct.FileSpace;
import io.mirach.server.store.format.LoggedBlock;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OfflineReclaimTest {
    private static final UUID GROUP = new UUID(1, 2);
    private static final LayerId LAYER = new LayerId(1);
    private static final int BLOCKS = 64;
    // As in a log, blocks do not begin at a page.
    private static final int HEADER_BYTES = 100;

    @TempDir Path dir;

    /** Segment 1 is overwritten, 2 mostly so, 3 is live, and the move to 4 was never flushed. */
    @BeforeEach
    void crashWhileCleaning() throws IOException {
        write(1, IntStream.range(0, BLOCKS), StoreConfigs.flushed());
        write(2, IntStream.range(0, BLOCKS), StoreConfigs.flushed());
        write(3, IntStream.range(0, BLOCKS).filter(i -> i % 16 != 5), StoreConfigs.flushed());
        write(4, IntStream.range(0, BLOCKS), StoreConfigs.unflushed());
    }

    @Test
    void segmentsThatNoFlushedRecordNamesGoFirst() throws IOException {
        byte[] before = Files.readAllBytes(segment(2));

        OfflineReclaim.run(dir, () -> !Files.exists(segment(1)));

        assertThat(segments().toFile().list()).containsExactlyInAnyOrder("2", "3");
        assertThat(segment(2)).hasBinaryContent(before);
        requireFlushedBlocks();
    }

    @Test
    void thenTheGarbageBetweenLiveBlocks() throws IOException {
        OfflineReclaim.run(dir, () -> false);

        assertThat(FileSpace.allocatedBytes(segment(2))).isLessThan(10L * Block.BYTES);
        requireFlushedBlocks();
    }

    @Test
    void whatALogHasStaysWhole() throws IOException {
        byte[] before = Files.readAllBytes(segment(2));
        Files.createLink(dir.resolve("log_2"), segment(2));
        Files.createLink(dir.resolve("log_4"), segment(4));

        OfflineReclaim.run(dir, () -> false);

        assertThat(segments().toFile().list()).containsExactlyInAnyOrder("2", "3", "4");
        assertThat(segment(2)).hasBinaryContent(before);
    }

    @Test
    void nothingGoesIfATableIsDamagedOrMissing() throws IOException {
        Path table = Collections.max(tables());
        byte[] bytes = Files.readAllBytes(table);
        Arrays.fill(bytes, 0, bytes.length / 2, (byte) 1);
        Files.write(table, bytes);
        OfflineReclaim.run(dir, () -> false);
        Files.delete(table);
        OfflineReclaim.run(dir, () -> false);

        assertThat(segments().toFile().list()).hasSize(4);
    }

    @Test
    void aGroupThatCannotBeReadDoesNotStopTheOthers() throws IOException {
        UUID other = new UUID(3, 4);
        try (StoreMemory memory = new StoreMemory(StoreConfigs.flushed());
                ChunkStores stores = ChunkStores.open(dir, memory);
                ChunkBatch batch = stores.chunkStore(other).begin()) {
            batch.putLoggedBlock(LAYER, 0, new LoggedBlock(0, 1, 0), false);
            batch.commit(new LogPosition(1, 1));
        }
        for (Path table : tables()) {
            byte[] bytes = Files.readAllBytes(table);
            if (new String(bytes, StandardCharsets.ISO_8859_1).contains("pg-" + other)) {
                bytes[0] ^= 1;
                Files.write(table, bytes);
            }
        }
        Path folder = Files.createDirectories(segments().resolveSibling("pg-" + other));
        Path kept = Files.createFile(folder.resolve("2"));

        OfflineReclaim.run(dir, () -> false);

        assertThat(kept).exists();
        assertThat(FileSpace.allocatedBytes(segment(2))).isLessThan(10L * Block.BYTES);
    }

    @Test
    void theSegmentsOfARemovedReplicaGoToo() throws IOException {
        Path dropped = Files.createDirectories(segments().resolveSibling("dropped-" + GROUP));
        Files.createFile(dropped.resolve("1"));

        OfflineReclaim.run(dir, () -> false);

        assertThat(dropped).doesNotExist();
        requireFlushedBlocks();
    }

    private List<Path> tables() throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            return files.filter(file -> file.toString().endsWith(".sst")).sorted().toList();
        }
    }

    private void write(int segment, IntStream blocks, StoreConfig config) throws IOException {
        byte[] bytes = new byte[HEADER_BYTES + BLOCKS * Block.BYTES];
        Arrays.fill(bytes, (byte) segment);
        int crc = Checksum.of(Unpooled.wrappedBuffer(bytes), 0, Block.BYTES);
        try (StoreMemory memory = new StoreMemory(config);
                ChunkStores stores = ChunkStores.open(dir, memory);
                ChunkBatch batch = stores.chunkStore(GROUP).begin()) {
            Files.createDirectories(segments());
            Files.write(segment(segment), bytes);
            for (int block : blocks.toArray()) {
                long offset = HEADER_BYTES + (long) block * Block.BYTES;
                batch.putLoggedBlock(LAYER, block, new LoggedBlock(crc, segment, offset), true);
            }
            batch.commit(new LogPosition(1, segment));
        }
    }

    private void requireFlushedBlocks() {
        try (StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
                ChunkStores stores = ChunkStores.open(dir, memory)) {
            ChunkStore store = stores.chunkStore(GROUP);
            int[] found =
                    BlockVersions.of(
                            store.read(List.of(LAYER), 1024, 0, BLOCKS, ByteBufAllocator.DEFAULT));
            for (int block = 0; block < BLOCKS; block++) {
                assertThat(found[block] & 0xff).isEqualTo(block % 16 == 5 ? 2 : 3);
            }
        }
    }

    private Path segments() {
        return dir.resolve("segments").resolve("pg-" + GROUP);
    }

    private Path segment(int number) {
        return segments().resolve(Integer.toString(number));
    }
}
