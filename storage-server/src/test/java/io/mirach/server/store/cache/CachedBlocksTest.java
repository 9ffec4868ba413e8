package io.mirach.server.store.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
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

    private void offer(long layer, long block, int version) {
        offer(layer, block, version, blocks.token());
    }

    private void offer(long layer, long block, int version, long token) {
        data.setInt(0, version);
        blocks.offer(layer, block, Checksum.of(data, 0, Block.BYTES), data, 0, token);
    }

    private int get(long layer, long block) {
        return get(layer, block, blocks.token());
    }

    private int get(long layer, long block, long token) {
        return blocks.get(layer, block, data.setInt(0, 0), new int[1], 0, token)
                ? data.getInt(0)
                : MISS;
    }

    private void change(long layer, long block) {
        blocks.changing(layer, block);
        blocks.end();
    }

    @Test
    void changeTakesOnlyItsBlockAndDeletionOnlyItsLayer() {
        offer(1, 0, 10);
        offer(1, 1, 11);
        offer(2, 1, 21);

        blocks.deleting(2);
        change(1, 0);

        assertThat(new int[] {get(1, 0), get(1, 1), get(2, 1)}).containsExactly(MISS, 11, MISS);
    }

    @Test
    void readThatBeganBeforeTheEndOfAChangeAddsNothing() {
        long before = blocks.token();
        blocks.changing(1, 0);
        long during = blocks.token();
        offer(1, 0, 1, during);
        blocks.end();

        offer(1, 0, 1, before);
        offer(1, 0, 1, during);

        assertThat(get(1, 0)).isEqualTo(MISS);
    }

    @Test
    void readFindsNothingNewerThanItsBeginning() {
        long before = blocks.token();
        change(1, 0);
        offer(1, 0, 2);

        assertThat(get(1, 0, before)).isEqualTo(MISS);
        assertThat(get(1, 0)).isEqualTo(2);
    }

    @Test
    void anotherStoreFindsNothingOfThisOne() {
        offer(1, 0, 1);

        blocks = new CachedBlocks(cache);
        offer(1, 1, 2);

        assertThat(get(1, 0)).isEqualTo(MISS);
    }

    @Test
    void blockThatFailsItsChecksumIsAMissUntilItIsReplaced() {
        blocks.offer(1, 0, 12345, data, 0, blocks.token());
        assertThat(get(1, 0)).isEqualTo(MISS);

        offer(1, 0, 1);
        assertThat(get(1, 0)).isEqualTo(1);
    }

    @Test
    void blockInDemandOutlastsAScan() {
        offer(1, 0, 7);
        for (int block = 1; block < 10 * CELLS; block++) {
            assertThat(get(1, 0)).isEqualTo(7);
            offer(1, block, 1);
        }

        assertThat(get(1, 1)).isEqualTo(MISS);
        assertThat(cache.usedBytes()).isEqualTo((long) CELLS * CacheShard.CELL_BYTES);
    }

    @Test
    void blockThatChangesOftenTakesOneCell() {
        for (int version = 1; version < 100; version++) {
            change(1, 0);
            offer(1, 0, version);
        }

        assertThat(cache.usedBytes()).isEqualTo(CacheShard.CELL_BYTES);
    }

    @Test
    void everyHitIsTheNewestVersion() {
        Random random = new Random(33);
        int[][] versions = new int[4][CELLS / 2];
        int hits = 0;
        for (int step = 1; step <= 100_000; step++) {
            int layer = random.nextInt(versions.length);
            int block = random.nextInt(CELLS / 2);
            if (versions[layer][block] == 0 || random.nextInt(4) == 0) {
                change(layer, block);
                versions[layer][block] = step;
            } else if (get(layer, block) == MISS) {
                offer(layer, block, versions[layer][block]);
            } else {
                assertThat(get(layer, block)).as("step %d", step).isEqualTo(versions[layer][block]);
                hits++;
            }
        }
        // Half of the blocks fit, and three steps of four read.
        assertThat(hits).isGreaterThan(30_000);
    }

    @Test
    void closedOrEmptyCacheKeepsNothing() {
        offer(1, 0, 1);
        cache.close();
        offer(1, 0, 1);
        assertThat(get(1, 0)).isEqualTo(MISS);

        blocks = new CachedBlocks(new ReadCache(0));
        offer(1, 0, 1);
        change(1, 1);
        assertThat(get(1, 0)).isEqualTo(MISS);
    }

    @Test
    void defaultSizeFollowsTheMachine() {
        assertThat(ReadCache.defaultBytes(4L << 30)).isZero();
        assertThat(ReadCache.defaultBytes(16L << 30)).isEqualTo(1L << 30);
        assertThat(ReadCache.defaultBytes(512L << 30)).isEqualTo(4L << 30);
    }
}
