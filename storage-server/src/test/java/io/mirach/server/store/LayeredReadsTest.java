package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.read.BlockRun;
import io.mirach.testing.Rounds;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads through several layers come from memory, and follow every change of an extent record. */
class LayeredReadsTest {
    private static final LayerId IMAGE = new LayerId(1);
    private static final LayerId HEAD = new LayerId(2);
    private static final List<LayerId> CHAIN = List.of(HEAD, IMAGE);
    private static final int BLOCKS_PER_EXTENT = 1024;
    private static final long EXTENT = 5;
    private static final long FIRST = EXTENT * BLOCKS_PER_EXTENT;
    private static final int VERSIONS = Rounds.of(2000, 200);

    @TempDir Path dir;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
    private ChunkStores stores;
    private ChunkStore store;
    private SegmentWrites segment;
    private long index;
    private volatile int acknowledged = 1;
    private volatile boolean over;

    @BeforeEach
    void open() {
        stores = ChunkStores.open(dir, memory);
        store = stores.chunkStore(new UUID(1, 2));
        segment = new SegmentWrites(store);
        entry(batch -> writeImage(batch, 1));
        assertThat(fromMemory(CHAIN)).isEmpty();
        assertReads(CHAIN, 1, 1, 0);
    }

    @AfterEach
    void close() {
        segment.close();
        stores.close();
        memory.close();
    }

    @Test
    void aWriteHidesTheCachedImage() {
        entry(batch -> write(batch, HEAD, 1, 2));
        assertThat(fromMemory(CHAIN)).isEmpty();
        assertReads(CHAIN, 2, 1, 0);
        assertReads(List.of(new LayerId(3), IMAGE), 1, 1, 0);
    }

    @Test
    void zeroesHideItUntilTheirLayerIsDeleted() {
        ExtentRecord zeroed = ExtentRecord.empty(BLOCKS_PER_EXTENT);
        entry(
                batch -> {
                    for (int block = 0; block < 3; block++) {
                        zeroed.setZero(block, index);
                        batch.putZeroMarker(HEAD, FIRST + block);
                    }
                    batch.putExtent(HEAD, EXTENT, zeroed);
                });
        assertReads(CHAIN, 0, 0, 0);
        entry(batch -> batch.deleteEmptiedLayer(HEAD));
        assertReads(CHAIN, 1, 1, 0);
    }

    @Test
    void noReadGoesBackOrSeesHalfOfAWriteWhileBlocksChangeTheirLayer() {
        CompletableFuture<Void> reader = CompletableFuture.runAsync(this::readUntilOver);
        try {
            for (int version = 2; version <= VERSIONS && !reader.isDone(); version++) {
                writeAndMerge(version);
            }
        } finally {
            over = true;
            reader.join();
        }
        assertReads(CHAIN, VERSIONS, VERSIONS, 0);
    }

    private void writeAndMerge(int version) {
        entry(batch -> write(batch, HEAD, 2, version));
        acknowledged = version;
        assertThat(read(CHAIN)).containsExactly(version, version, 0);
        entry(
                batch -> {
                    writeImage(batch, version);
                    batch.deleteBlock(HEAD, FIRST);
                    batch.deleteBlock(HEAD, FIRST + 1);
                    batch.putExtent(HEAD, EXTENT, ExtentRecord.empty(BLOCKS_PER_EXTENT));
                });
        assertThat(read(CHAIN)).containsExactly(version, version, 0);
    }

    private void readUntilOver() {
        int seen = 1;
        while (!over) {
            int least = Math.max(seen, acknowledged);
            int[] versions = fromMemory(CHAIN).orElseGet(() -> read(CHAIN));
            seen = versions[0];
            assertThat(seen).isGreaterThanOrEqualTo(least);
            assertThat(versions).containsExactly(seen, seen, 0);
        }
    }

    private void entry(Consumer<ChunkBatch> changes) {
        try (ChunkBatch batch = store.begin()) {
            changes.accept(batch);
            batch.commit(new LogPosition(1, ++index));
        }
    }

    private void writeImage(ChunkBatch batch, int version) {
        batch.changesSealed(EXTENT);
        write(batch, IMAGE, 2, version);
    }

    private void write(ChunkBatch batch, LayerId layer, int blocks, int version) {
        ExtentRecord written = ExtentRecord.empty(BLOCKS_PER_EXTENT);
        for (int block = 0; block < blocks; block++) {
            written.setPresent(block, index);
            segment.put(batch, layer, FIRST + block, version);
        }
        batch.putExtent(layer, EXTENT, written);
    }

    private void assertReads(List<LayerId> chain, int... versions) {
        assertThat(read(chain)).isEqualTo(versions);
        assertThat(fromMemory(chain).orElseThrow()).isEqualTo(versions);
    }

    /** The versions of the extent's first three blocks; 0 for a hole. */
    private int[] read(List<LayerId> chain) {
        return BlockVersions.of(
                store.read(chain, BLOCKS_PER_EXTENT, FIRST, 3, ByteBufAllocator.DEFAULT));
    }

    private Optional<int[]> fromMemory(List<LayerId> chain) {
        return BlockVersions.inMemory(store, new BlockRun(chain, BLOCKS_PER_EXTENT, FIRST, 3));
    }
}
