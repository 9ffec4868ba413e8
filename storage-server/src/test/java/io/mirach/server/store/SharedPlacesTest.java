package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.netty.buffer.ByteBufAllocator;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Merges pass places from layer to layer while the cleaner empties their segments. */
@Timeout(120)
class SharedPlacesTest {
    private static final UUID GROUP = new UUID(1, 2);
    private static final int BLOCKS = 8;
    private static final LayerId GARBAGE = new LayerId(1);

    @TempDir Path dir;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
    private ChunkStores stores;
    private ChunkStore store;
    private LayerId layer = new LayerId(2);
    private long index;

    @BeforeEach
    void open() {
        stores = ChunkStores.open(dir, memory);
        store = stores.chunkStore(GROUP);
        store.opened(List.of());
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    @Test
    void noBlockIsLostThatChangesItsLayerWhileItIsMoved() {
        for (int round = 1; round <= 10; round++) {
            writeAmongGarbage(round);
            List<String> before = segments();
            // The first passes of the cleaner meet merges; a later one has its way.
            for (int pass = 0; segments().containsAll(before); pass++) {
                store.checkpoint();
                for (int merges = pass < 3 ? 100 : 0; merges > 0; merges--) {
                    merge();
                }
            }
            assertThat(
                            BlockVersions.of(
                                    store.read(
                                            List.of(layer),
                                            1024,
                                            0,
                                            BLOCKS,
                                            ByteBufAllocator.DEFAULT)))
                    .containsOnly(round);
            entry(batch -> batch.deleteBlocks(layer, 0, BLOCKS));
            while (!segments().isEmpty()) {
                store.checkpoint();
            }
        }
    }

    @Test
    void aMergeCopiesNoBlocksOfSegments() {
        writeAmongGarbage(1);
        assertThat(store.unshareableBytes()).isZero();
    }

    private void writeAmongGarbage(int version) {
        try (SegmentWrites segment = new SegmentWrites(store)) {
            entry(
                    batch -> {
                        for (int block = 0; block < BLOCKS; block++) {
                            segment.put(batch, layer, block, version);
                            segment.put(batch, GARBAGE, 2L * block, -1);
                            segment.put(batch, GARBAGE, 2L * block + 1, -1);
                        }
                        batch.deleteBlocks(GARBAGE, 0, 2 * BLOCKS);
                    });
        }
    }

    private void merge() {
        LayerId from = layer;
        layer = new LayerId(from.value() + 1);
        entry(
                batch -> {
                    for (int block = 0; block < BLOCKS; block++) {
                        assertThat(batch.share(from, layer, block, false)).isTrue();
                        batch.deleteBlock(from, block);
                    }
                });
    }

    private void entry(Consumer<ChunkBatch> changes) {
        try (ChunkBatch batch = store.begin()) {
            changes.accept(batch);
            batch.commit(new LogPosition(1, ++index));
        }
    }

    private List<String> segments() {
        File folder = dir.resolve("segments").resolve("pg-" + GROUP).toFile();
        return List.of(folder.list());
    }
}
