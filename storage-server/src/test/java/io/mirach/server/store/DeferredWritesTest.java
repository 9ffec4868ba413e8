package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeferredWritesTest {
    private static final UUID GROUP = new UUID(1, 2);
    private static final LayerId HEAD = new LayerId(1);
    private static final int BLOCKS_PER_EXTENT = 1024;

    @TempDir Path dir;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.flushed());
    private ChunkStores stores;
    private ChunkStore store;
    private long index;

    @BeforeEach
    void open() {
        stores = ChunkStores.open(dir, memory);
        store = stores.chunkStore(GROUP);
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    private void entry(Consumer<ChunkBatch> changes) {
        try (ChunkBatch batch = store.begin()) {
            changes.accept(batch);
            batch.commit(new LogPosition(1, ++index));
        }
    }

    private static ByteBuf data(int version) {
        byte[] bytes = new byte[Block.BYTES];
        Arrays.fill(bytes, (byte) version);
        return Unpooled.wrappedBuffer(bytes);
    }

    private static void put(ChunkBatch batch, long block, int version) {
        ByteBuf data = data(version);
        batch.putHeadBlock(HEAD, block, Checksum.of(data, 0, Block.BYTES), data, 0);
    }

    /** 0 for a hole. */
    private int version(long block) {
        BlocksRead read =
                store.read(List.of(HEAD), BLOCKS_PER_EXTENT, block, 1, ByteBufAllocator.DEFAULT);
        try {
            return read.data().isReadable() ? read.data().readByte() : 0;
        } finally {
            read.data().release();
        }
    }

    @Test
    void rocksDbGetsThemOnceTheyAreMany() {
        long before = memory.usedBytes().get("write_buffers");
        while (index < 1000) {
            entry(batch -> put(batch, index, 7));
        }
        assertThat(memory.usedBytes()).containsEntry("write_buffers", before);

        while (index < 1100) {
            entry(batch -> put(batch, index, 7));
        }

        assertThat(memory.usedBytes().get("write_buffers")).isGreaterThan(before + (3 << 20));
        for (int block = 0; block < 1100; block++) {
            assertThat(version(block)).isEqualTo(7);
        }
    }

    @Test
    void manyStoresShareASixteenthOfTheHeap() {
        for (int more = 0; more < 999; more++) {
            memory.storeOpened();
        }

        assertThat(1000 * memory.deferredBytesPerStore())
                .isLessThanOrEqualTo(Runtime.getRuntime().maxMemory() / 16);
    }

    @Test
    void changesKeepTheirOrderWhenAnEntryTurnsDirect() {
        entry(batch -> put(batch, 0, 1));
        entry(
                batch -> {
                    put(batch, 1, 2);
                    batch.deleteBlocks(HEAD, 0, 3);
                    put(batch, 2, 2);
                });

        assertThat(List.of(version(0), version(1), version(2))).containsExactly(0, 0, 2);
    }

    @Test
    void entryWithoutACommitLeavesTheEarlierOnes() {
        entry(batch -> put(batch, 0, 1));
        try (ChunkBatch batch = store.begin()) {
            put(batch, 0, 2);
            assertThatThrownBy(() -> batch.commit(new LogPosition(1, index)))
                    .isInstanceOf(StoreException.class);
        }
        assertThat(version(0)).isEqualTo(1);

        try (ChunkBatch batch = store.begin()) {
            put(batch, 0, 3);
            batch.deleteBlock(HEAD, 1);
        }
        assertThat(version(0)).isEqualTo(1);
    }

    @Test
    void theirRecordsAreFoundByKeyAndByScan() {
        ExtentRecord extent = ExtentRecord.empty(BLOCKS_PER_EXTENT);
        extent.setPresent(5, 1);
        entry(
                batch -> {
                    put(batch, 5, 1);
                    batch.putExtent(HEAD, 0, extent);
                });

        assertThat(store.extent(HEAD, 0, BLOCKS_PER_EXTENT).orElseThrow().isPresent(5)).isTrue();
        assertThat(store.extents(HEAD, 0, 10)).containsExactly(0L);
    }

    @Test
    void cachedBlockNeedsNoFileUntilAWriteReplacesIt() throws IOException {
        entry(batch -> put(batch, 0, 1));
        store.checkpoint();
        assertThat(version(0)).isEqualTo(1);

        StoreTampering.flipABit(dir, (byte) 1);
        assertThat(version(0)).isEqualTo(1);

        entry(batch -> put(batch, 0, 2));
        assertThat(version(0)).isEqualTo(2);
        store.checkpoint();
        assertThat(version(0)).isEqualTo(2);
        entry(batch -> batch.deleteBlock(HEAD, 0));
        assertThat(version(0)).isZero();
    }

    @Test
    void closingTheDataDirMakesThemDurable() {
        entry(batch -> put(batch, 0, 1));

        stores.close();
        open();

        assertThat(store.durablePosition().index()).isEqualTo(1);
        assertThat(version(0)).isEqualTo(1);
    }

    @Test
    void blockThatFailsItsChecksumIsNotServed() {
        entry(batch -> batch.putHeadBlock(HEAD, 0, 12345, data(1), 0));

        assertThatThrownBy(() -> version(0)).isInstanceOf(DamagedBlockException.class);
    }
}
