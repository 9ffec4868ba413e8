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
import io.mirach.server.store.garbage.GarbageCollection.Effort;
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

    @BeforeEach
    void open() {
        memory = new StoreMemory(StoreConfigs.unflushed());
        openStores();
    }

    private void openStores() {
        stores = StoreConfigs.onDisk(dir, memory, () -> usableBytes);
        store = stores.chunkStore(new UUID(1, 2));
        store.opened(List.of());
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    @Test
    void theFilesThatAreCollectedShareTheReadAhead() {
        assertThat(GarbageCollection.readAheadBytes(1)).isEqualTo(2 << 20);
        assertThat(GarbageCollection.readAheadBytes(4097)).isZero();
        for (long files = 32; files <= 4096; files++) {
            assertThat(files * GarbageCollection.readAheadBytes(files))
                    .isBetween(32L << 20, 64L << 20);
        }
    }

    @Test
    @Tag("slow")
    void overwritingInOrderMovesNothing() {
        for (int round = 0; round < 6; round++) {
            overwriteAllInOrder();
            assertThat(StoreConfigs.garbageEffort(store)).isEqualTo(Effort.NONE);
        }
    }

    @Test
    void scatteredGarbageIsCollectedUntilThereIsLittle() {
        overwriteAllInOrder();
        assertThat(StoreConfigs.garbageEffort(store)).isEqualTo(Effort.NONE);
        overwriteUntil(Effort.USUAL);
        writeUntil(Effort.NONE, this::overwriteAllInOrder);
    }

    @Test
    @Tag("slow")
    void filesWithFewLiveBlocksAreEmptied() {
        int hot = BLOCKS_PER_CHECKPOINT * 15 / 16;
        int checkpoints = 150;
        for (int i = 0; i < checkpoints; i++) {
            int cold = BLOCKS + i * BLOCKS_PER_CHECKPOINT;
            write(LAYER, 0, BLOCKS_PER_CHECKPOINT, block -> block < hot ? block : cold + block);
        }
        // Each checkpoint wrote a file, and none of them ever dies by itself.
        long written = checkpoints * BLOCKS_PER_CHECKPOINT * 4096L;
        assertThat(bytes(blobFiles())).isLessThan(written / 2);
    }

    @Test
    @Tag("slow")
    void nothingIsCollectedWhileItIsHeld() {
        overwriteUntil(Effort.USUAL);
        store.holdGarbageCollection(true);
        assertThat(StoreConfigs.garbageEffort(store)).isEqualTo(Effort.NONE);
        store.checkpoint();
        assertThat(StoreConfigs.garbageEffort(store)).isEqualTo(Effort.NONE);
        store.holdGarbageCollection(false);
        overwriteUntil(Effort.USUAL);
    }

    @Test
    @Tag("slow")
    void scarceRoomIsWorthMoreWork() {
        overwriteAllInOrder();
        usableBytes = StoreConfigs.SCARCE;
        stores.close();
        openStores();
        overwriteUntil(Effort.PRESSING);
    }

    @Test
    @Tag("slow")
    void garbageOfAnIdleGroupIsCollectedOnceRoomIsScarce() {
        overwriteAllInOrder();
        overwriteUntil(Effort.USUAL);
        long bytesBefore = bytes(blobFiles());
        usableBytes = StoreConfigs.SCARCE;
        await().untilAsserted(
                        () -> assertThat(bytes(blobFiles())).isLessThan(bytesBefore * 8 / 10));
        usableBytes = PLENTY;
        await().until(() -> StoreConfigs.garbageEffort(store) != Effort.PRESSING);
    }

    @Test
    @Tag("slow")
    void garbageOfAnIdleGroupIsCollectedAfterAStartWithScarceRoom() {
        overwriteAllInOrder();
        overwriteUntil(Effort.USUAL);
        stores.close();
        long bytesBefore = bytes(blobFiles());
        usableBytes = StoreConfigs.SCARCE;
        openStores();
        await().untilAsserted(
                        () -> assertThat(bytes(blobFiles())).isLessThan(bytesBefore * 8 / 10));
    }

    @Test
    void storeOpenedAgainBeginsWithoutCollecting() {
        overwriteUntil(Effort.USUAL);
        store.close();
        store = stores.chunkStore(new UUID(1, 2));
        store.opened(List.of());
        assertThat(StoreConfigs.garbageEffort(store)).isEqualTo(Effort.NONE);
    }

    /** Scattered writes leave garbage all the time, and a schedule deletes a snapshot each hour. */
    @Test
    void deletingALittleLeavesTheOtherFilesAsTheyAre() {
        overwriteAllInOrder();
        // A third of all bytes is garbage then; RocksDB notices when it merges eight files.
        for (int i = 0; i < 2400; i += 100) {
            write(LAYER, i, 100, block -> block * 5 / 3);
        }
        Set<Path> before = blobFiles();
        writeAndDelete(new LayerId(2));
        // One deletion is dealt with after the other: what the first leads to has ended then.
        writeAndDelete(new LayerId(3));
        assertThat(blobFiles()).containsAll(before);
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
        try (ChunkBatch batch = store.begin()) {
            batch.deleteLayer(other);
            batch.commit(next());
        }
        await().untilAsserted(() -> assertThat(blobFiles()).doesNotContainAnyElementsOf(before));
        assertThat(bytes(blobFiles())).isLessThan(bytesBefore * 6 / 10);
    }

    private void writeAndDelete(LayerId layer) {
        Set<Path> before = blobFiles();
        write(layer, 0, 32, block -> block);
        Set<Path> files = blobFiles();
        files.removeAll(before);
        assertThat(files).isNotEmpty();
        try (ChunkBatch batch = store.begin()) {
            batch.deleteLayer(layer);
            batch.commit(next());
        }
        await().untilAsserted(() -> assertThat(blobFiles()).doesNotContainAnyElementsOf(files));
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

    /** Overwrites scattered blocks, so that hardly a blob file dies as a whole. */
    private void overwriteUntil(Effort effort) {
        writeUntil(
                effort,
                () -> write(LAYER, 0, BLOCKS_PER_CHECKPOINT, block -> random.nextInt(BLOCKS)));
    }

    private void writeUntil(Effort effort, Runnable write) {
        for (int step = 0; StoreConfigs.garbageEffort(store) != effort; step++) {
            assertThat(step).as("steps until " + effort).isLessThan(800);
            write.run();
        }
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
