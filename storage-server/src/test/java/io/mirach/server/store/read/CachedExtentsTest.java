package io.mirach.server.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.cache.ReadCache;
import io.mirach.server.store.format.ExtentRecord;
import org.junit.jupiter.api.Test;

class CachedExtentsTest {
    private final ExtentRecord found = ExtentRecord.empty(8);
    private final CachedBlocks blocks = new CachedBlocks(new ReadCache(0));
    private final CachedExtents extents = new CachedExtents(blocks, () -> 2);

    @Test
    void readThatBeganBeforeTheEndOfAChangeAddsNothing() {
        long before = blocks.token();
        extents.changing(1, 0);
        long during = blocks.token();
        extents.offer(1, 0, found, during);
        blocks.end();
        extents.offer(1, 0, found, before);
        extents.offer(1, 0, found, during);
        assertThat(extents.get(1, 0, blocks.token())).isNull();
    }

    @Test
    void readFindsNothingNewerThanItsBeginning() {
        long before = blocks.token();
        extents.changing(1, 0);
        blocks.end();
        extents.offer(1, 0, found, blocks.token());
        assertThat(extents.get(1, 0, before)).isNull();
        assertThat(extents.get(1, 0, blocks.token())).isSameAs(found);
    }

    @Test
    void recordThatWasUsedLongestAgoGivesWay() {
        long token = blocks.token();
        extents.offer(1, 0, found, token);
        extents.offer(1, 1, found, token);
        assertThat(extents.get(1, 0, token)).isSameAs(found);
        extents.offer(1, 2, found, token);
        assertThat(extents.get(1, 0, token)).isSameAs(found);
        assertThat(extents.get(1, 1, token)).isNull();
    }
}
