package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SegmentCleanerTest {
    private static final long GIB = 1 << 30;

    @Test
    void aLargeGroupIsHeldBelowOneAndAHalfTimesItsBlocks() {
        assertThat(SegmentCleaner.goalBytes(8 * GIB)).isBetween(10 * GIB, 12 * GIB);
        assertThat(SegmentCleaner.goalBytes(3000 * GIB)).isBetween(4000 * GIB, 4001 * GIB);
    }

    @Test
    void aSmallGroupIsNotCleanedForWhatItsLogHolds() {
        assertThat(SegmentCleaner.goalBytes(GIB)).isEqualTo(2 * GIB);
        assertThat(SegmentCleaner.goalBytes(0)).isZero();
    }
}
