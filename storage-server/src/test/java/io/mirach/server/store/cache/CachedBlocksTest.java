package io.mirach.server.store.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.format.LoggedBlock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CachedBlocksTest {
    private static final int CELLS = 1024;
    private static final int MISS = -1;

    private final ReadCache cache = new ReadCache((long) CELLS * CacheShard.CELL_BYTES);
    private final ByteBuf data = Unpooled.wrappedBuffer(new byte[Block.BYTES]);
    private CachedBlocks blocks = new CachedBlocks(cache);

    @AfterEach
    void close() {
        cache.close();
    }

    /** Each version of a block lies elsewhere. Fills {@link #data}. */
    private LoggedBlock place(int version) {
        data.setInt(0, version);
        return new LoggedBlock(Checksum.of(data, 0, Block.BYTES), version / 10, version % 10);
    }

    private void offer(long layer, long block, int version) {
        blocks.offer(layer, block, place(version), data, 0);
    }

    private int get(long layer, long block, int version) {
        return get(layer, block, place(version));
    }

    private int get(long layer, long block, LoggedBlock place) {
        return blocks.get(layer, block, place, data.setInt(0, 0), 0) ? data.getInt(0) : MISS;
    }

    /** File systems end their blocks with a CRC32C, so that all of them have the same. */
    @Test
    void aBlockOfAnotherPlaceIsNotFoundThoughItsChecksumFits() {
        LoggedBlock place = place(11);
        offer(1, 0, 11);

        assertThat(get(1, 0, new LoggedBlock(place.crc(), 2, 1))).isEqualTo(MISS);
        assertThat(get(1, 0, new LoggedBlock(place.crc(), 1, 2))).isEqualTo(MISS);
        assertThat(get(1, 0, place)).isEqualTo(11);
    }

    @Test
    void aWriteReplacesItsBlockAndAddsNone() {
        offer(1, 0, 1);
        for (int version = 2; version < 100; version++) {
            blocks.written(1, 0, place(version), data, 0);
            blocks.written(1, 1, place(version), data, 0);
        }

        assertThat(get(1, 0, 99)).isEqualTo(99);
        assertThat(get(1, 1, 99)).isEqualTo(MISS);
        assertThat(cache.usedBytes()).isEqualTo(CacheShard.CELL_BYTES);
    }

    @Test
    void aMoveTakesAlongOnlyWhatLayThere() {
        LoggedBlock to = new LoggedBlock(place(1).crc(), 50, 0);
        offer(1, 0, 1);
        blocks.moved(1, 0, place(2), to);
        assertThat(get(1, 0, to)).isEqualTo(MISS);

        blocks.moved(1, 0, place(1), to);
        assertThat(get(1, 0, to)).isEqualTo(1);
    }

    @Test
    void nothingIsFoundAfterItWasClearedNorByAnotherStore() {
        offer(1, 0, 1);
        blocks.clear();
        offer(1, 1, 2);
        assertThat(get(1, 0, 1)).isEqualTo(MISS);

        blocks = new CachedBlocks(cache);
        offer(1, 0, 1);
        assertThat(get(1, 1, 2)).isEqualTo(MISS);
    }

    @Test
    void blockThatFailsItsChecksumIsAMissUntilItIsReplaced() {
        blocks.offer(1, 0, place(1), data.setInt(0, 5), 0);
        assertThat(get(1, 0, 1)).isEqualTo(MISS);

        offer(1, 0, 1);
        assertThat(get(1, 0, 1)).isEqualTo(1);
    }

    @Test
    void blockInDemandOutlastsAScan() {
        offer(1, 0, 7);
        for (int block = 1; block < 10 * CELLS; block++) {
            assertThat(get(1, 0, 7)).isEqualTo(7);
            offer(1, block, 1);
        }

        assertThat(get(1, 1, 1)).isEqualTo(MISS);
        assertThat(cache.usedBytes()).isEqualTo((long) CELLS * CacheShard.CELL_BYTES);
    }

    @Test
    void everyHitIsTheVersionThatWasAskedFor() {
        Random random = new Random(33);
        int[][] versions = new int[4][CELLS / 2];
        int hits = 0;
        for (int step = 1; step <= 100_000; step++) {
            int layer = random.nextInt(versions.length);
            int block = random.nextInt(CELLS / 2);
            int version = versions[layer][block];
            if (version == 0 || random.nextInt(4) == 0) {
                versions[layer][block] = step;
            } else if (get(layer, block, version) == MISS) {
                offer(layer, block, version);
            } else {
                assertThat(get(layer, block, version)).as("step %d", step).isEqualTo(version);
                hits++;
            }
        }
        // Half of the blocks fit, and three steps of four read.
        assertThat(hits).isGreaterThan(25_000);
    }

    @Test
    void closedOrEmptyCacheKeepsNothing() {
        offer(1, 0, 1);
        cache.close();
        offer(1, 0, 1);
        assertThat(get(1, 0, 1)).isEqualTo(MISS);

        blocks = new CachedBlocks(new ReadCache(0));
        offer(1, 0, 1);
        assertThat(get(1, 0, 1)).isEqualTo(MISS);
    }

    @Test
    void aFullCacheThatYieldsStaysWithinItsNewSize() {
        long full = cache.capacityBytes();
        for (int block = 0; block < 10_000; block++) {
            offer(1, block, 1);
        }
        cache.yieldTo(full / 2, 16 * full);
        assertThat(get(1, 9_999, 1)).isEqualTo(MISS);

        for (int block = 0; block < 10_000; block++) {
            offer(1, block, 2);
            assertThat(get(1, block, 2)).isEqualTo(2);
        }
        assertThat(cache.usedBytes()).isBetween(full / 4, full / 2);
    }

    @Test
    void defaultSizeFollowsTheMachine() {
        assertThat(ReadCache.defaultBytes(4L << 30)).isZero();
        assertThat(ReadCache.defaultBytes(16L << 30)).isEqualTo(1L << 30);
        assertThat(ReadCache.defaultBytes(512L << 30)).isEqualTo(4L << 30);
    }
}
