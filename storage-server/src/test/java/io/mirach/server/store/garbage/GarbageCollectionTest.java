package io.mirach.server.store.garbage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.format.ExtentRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class GarbageCollectionTest {
    private static final LayerId LAYER = new LayerId(1);
    private static final int BLOCKS = 16 * 256;
    private static final int BLOCKS_PER_CHECKPOINT = 512;
    private static final long PLENTY = 1L << 40;

    @TempDir Path dir;
    private volatile long usableBytes = PLENTY;
    private final Random random = new Random(5);
    private StoreMemory memory;
    private ChunkStores stores;
    private ChunkStore store;
    // Driven by the test, unless the store is told that it is opened.
    private GarbageCollection garbage;

    @BeforeEach
    void open() {
        memory = new StoreMemory(StoreConfigs.unflushed());
        openStores();
    }

    private void openStores() {
        stores = StoreConfigs.onDisk(dir, memory, () -> usableBytes);
        store = stores.chunkStore(new UUID(1, 2));
        garbage = StoreConfigs.garbage(store);
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    @Test
    void theFilesThatAreCollectedShareTheReadAhead() {
        assertThat(BlobSweep.readAheadBytes(1)).isEqualTo(2 << 20);
        assertThat(BlobSweep.readAheadBytes(4097)).isZero();
        for (long files = 32; files <= 4096; files++) {
            assertThat(files * BlobSweep.readAheadBytes(files)).isBetween(32L << 20, 64L << 20);
        }
    }

    @Test
    void overwritingInOrderMovesNothing() {
        overwriteAllInOrder();
        Set<Path> old = blobFiles();
        overwriteAllInOrder();
        Set<Path> current = blobFiles();
        current.removeAll(old);
        collect();
        await().untilAsserted(() -> assertThat(blobFiles()).isEqualTo(current));
    }

    @Test
    void filesWithFewLiveBlocksAreEmptied() {
        overwriteAllInOrder();
        overwrite(7);
        overwrite(6);
        collect();
        awaitBytesPerLiveByte(1.15);
    }

    /** Scattered writes leave garbage all the time. */
    @Test
    void someGarbageStaysUntilSpaceIsScarce() {
        overwriteAllInOrder();
        overwrite(5);
        Set<Path> before = blobFiles();
        collect();
        assertThat(blobFiles()).isEqualTo(before);
        assertThat(garbage.freeableBytes()).isGreaterThan(10 << 20);

        setUsable(StoreConfigs.SCARCE);
        collect();
        awaitBytesPerLiveByte(1.15);
    }

    @Test
    void nothingIsMovedWhileItIsHeldOrSpaceLacks() {
        overwriteAllInOrder();
        overwrite(5);
        Set<Path> before = blobFiles();
        setUsable(StoreConfigs.SCARCE);
        store.holdGarbageCollection(true);
        collect();
        assertThat(blobFiles()).isEqualTo(before);
        assertThat(garbage.freeableBytes()).isZero();

        store.holdGarbageCollection(false);
        setUsable(4800 << 10);
        collect();
        assertThat(blobFiles()).isEqualTo(before);
        assertThat(garbage.freeableBytes()).isZero();
    }

    @Test
    void aSweepMovesNoMoreThanHalfOfTheFreeSpace() {
        overwriteAllInOrder();
        overwrite(5);
        collect();
        Set<Path> before = blobFiles();
        setUsable(12 << 20);
        collect();
        Set<Path> written = blobFiles();
        written.removeAll(before);
        assertThat(bytes(written)).isBetween(1L << 20, 4L << 20);
    }

    @Test
    void aSweepStaysOutOfTheReserve() {
        leaveKnownGarbage();
        Set<Path> before = blobFiles();
        setUsable(StoreConfigs.LOW + (4 << 20));
        finishOneSweep(garbage);
        Set<Path> written = blobFiles();
        written.removeAll(before);
        assertThat(bytes(written)).isBetween(1L << 20, 3L << 20);
    }

    @Test
    void groupsMoveValuesInTurn() {
        GarbageCollection first = leaveKnownGarbage();
        store = stores.chunkStore(new UUID(1, 3));
        GarbageCollection second = leaveKnownGarbage();
        // So little that each group needs several sweeps.
        setUsable(7 << 20);

        assertThat(first.collectSome()).isTrue();
        assertThat(second.collectSome()).isFalse();
        finishOneSweep(first);
        assertThat(first.collectSome()).isFalse();
        assertThat(second.collectSome()).isTrue();

        store.close();
        assertThat(first.collectSome()).isTrue();
    }

    @Test
    void anOldFileWithoutGarbageDoesNotBlockASweep() {
        write(new LayerId(2), 0, 1000, block -> block);
        Set<Path> oldest = blobFiles();
        overwriteAllInOrder();
        overwrite(5);
        setUsable(10 << 20);
        collect();
        await().untilAsserted(() -> assertThat(blobFiles()).doesNotContainAnyElementsOf(oldest));
    }

    @Test
    void garbageIsFoundAfterAStartThoughNobodyWrites() {
        overwriteAllInOrder();
        overwrite(5);
        stores.close();
        usableBytes = StoreConfigs.SCARCE;
        openStores();
        store.opened(List.of());
        awaitBytesPerLiveByte(1.15);
    }

    @Test
    void aLargeRecordDoesNotKeepItsFile() {
        try (ChunkBatch batch = store.begin()) {
            ExtentRecord extent = ExtentRecord.empty(16_384);
            random.ints(8000, 0, 16_384).forEach(bit -> extent.setPresent(bit, 0));
            batch.putExtent(LAYER, 0, extent);
            batch.commit(next());
        }
        store.checkpoint();
        Set<Path> ofRecord = blobFiles();
        assertThat(ofRecord).hasSize(1);
        filesWithFewLiveBlocksAreEmptied();
        assertThat(blobFiles()).doesNotContainAnyElementsOf(ofRecord);
    }

    /** A schedule deletes a snapshot each hour. */
    @Test
    void anEmptyLayerCausesNoSweep() {
        collect();
        overwriteAllInOrder();
        garbage.deleted(new LayerId(2));
        assertThat(garbage.collectSome()).isFalse();
        garbage.deleted(LAYER);
        assertThat(garbage.collectSome()).isTrue();
    }

    @Test
    void deletingHalfOfWhatLiesMixedGivesItsSpaceBack() {
        LayerId other = new LayerId(2);
        for (int first = 0; first < BLOCKS; first += BLOCKS_PER_CHECKPOINT) {
            try (ChunkBatch batch = store.begin()) {
                for (int i = first; i < first + BLOCKS_PER_CHECKPOINT; i++) {
                    put(batch, LAYER, i);
                    put(batch, other, i);
                }
                batch.commit(next());
            }
            store.checkpoint();
        }
        Set<Path> before = blobFiles();
        long bytesBefore = bytes(before);
        collect();
        store.opened(List.of());
        try (ChunkBatch batch = store.begin()) {
            batch.deleteLayer(other);
            batch.commit(next());
        }
        await().untilAsserted(() -> assertThat(blobFiles()).doesNotContainAnyElementsOf(before));
        assertThat(bytes(blobFiles())).isLessThan(bytesBefore * 6 / 10);
    }

    private GarbageCollection leaveKnownGarbage() {
        garbage = StoreConfigs.garbage(store);
        overwriteAllInOrder();
        overwrite(6);
        collect();
        return garbage;
    }

    private static void finishOneSweep(GarbageCollection group) {
        do {
            assertThat(group.collectSome()).isTrue();
        } while (group.isSweeping());
    }

    private void collect() {
        for (int steps = 0; garbage.collectSome(); steps++) {
            assertThat(steps).isLessThan(50);
        }
    }

    private void setUsable(long bytes) {
        usableBytes = bytes;
        assertThat(store.freeSpace().cleanerBytes()).isLessThan(bytes);
    }

    private void awaitBytesPerLiveByte(double most) {
        await().untilAsserted(
                        () ->
                                assertThat(bytes(blobFiles()) / (BLOCKS * 4096.0))
                                        .isBetween(1.0, most));
    }

    private static long bytes(Set<Path> files) {
        return files.stream().mapToLong(file -> file.toFile().length()).sum();
    }

    private Set<Path> blobFiles() {
        try (Stream<Path> files = Files.list(dir)) {
            return files.filter(file -> file.toString().endsWith(".blob"))
                    .collect(Collectors.toSet());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Overwrites some of every eight blocks, so that no blob file dies as a whole. */
    private void overwrite(int eighths) {
        write(LAYER, 0, BLOCKS / 8 * eighths, i -> i / eighths * 8 + i % eighths);
    }

    private void overwriteAllInOrder() {
        for (int first = 0; first < BLOCKS; first += BLOCKS_PER_CHECKPOINT) {
            write(LAYER, first, BLOCKS_PER_CHECKPOINT, block -> block);
        }
    }

    private void write(LayerId layer, int first, int count, LongUnaryOperator blockOf) {
        try (ChunkBatch batch = store.begin()) {
            for (int i = first; i < first + count; i++) {
                put(batch, layer, blockOf.applyAsLong(i));
            }
            batch.commit(next());
        }
        store.checkpoint();
    }

    private void put(ChunkBatch batch, LayerId layer, long block) {
        byte[] bytes = new byte[4096];
        random.nextBytes(bytes);
        ByteBuf data = Unpooled.wrappedBuffer(bytes);
        batch.putBlock(layer, block, Checksum.of(data, 0, 4096), data, 0);
    }

    private LogPosition next() {
        return new LogPosition(1, store.appliedPosition().index() + 1);
    }
}
