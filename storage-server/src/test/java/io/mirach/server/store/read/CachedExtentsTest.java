package io.mirach.server.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.ExtentRecord;
import org.junit.jupiter.api.Test;

class CachedExtentsTest {
    private final ExtentRecord found = ExtentRecord.empty(8);
    private final RecordVersion version = new RecordVersion();
    private final CachedExtents extents = new CachedExtents(version, () -> 2);

    @Test
    void readThatBeganBeforeTheEndOfAChangeAddsNothing() {
        long before = version.token();
        extents.changing(1, 0);
        long during = version.token();
        extents.offer(1, 0, found, during);
        version.end();
        extents.offer(1, 0, found, before);
        extents.offer(1, 0, found, during);
        assertThat(extents.get(1, 0, version.token())).isNull();
    }

    @Test
    void readFindsNothingNewerThanItsBeginning() {
        long before = version.token();
        extents.changing(1, 0);
        version.end();
        extents.offer(1, 0, found, version.token());
        assertThat(extents.get(1, 0, before)).isNull();
        assertThat(extents.get(1, 0, version.token())).isSameAs(found);
    }

    @Test
    void recordThatWasUsedLongestAgoGivesWay() {
        long token = version.token();
        extents.offer(1, 0, found, token);
        extents.offer(1, 1, found, token);
        assertThat(extents.get(1, 0, token)).isSameAs(found);
        extents.offer(1, 2, found, token);
        assertThat(extents.get(1, 0, token)).isSameAs(found);
        assertThat(extents.get(1, 1, token)).isNull();
    }
}
