package io.mirach.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.routing.ExtentMapper.Part;
import io.mirach.model.PlacementGroupId;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OwnWritesTest {
    private static final PlacementGroupId FORMER = new PlacementGroupId(1);
    private static final PlacementGroupId PRESENT = new PlacementGroupId(2);

    private final OwnWrites writes = new OwnWrites();

    @ParameterizedTest
    @ValueSource(ints = {64 << 10, 1 << 20, 16 << 20})
    void aReadKnowsOfEveryWriteThatItOverlaps(int extentBytes) {
        Random random = new Random(extentBytes);
        for (int index = 1; index < 2000; index++) {
            long extent = random.nextLong(1 << 20);
            Part write = anyPart(random, extent, extentBytes);
            Part read = anyPart(random, extent, extentBytes);
            boolean overlaps =
                    read.offsetBytes() < write.endBytes() && write.offsetBytes() < read.endBytes();
            writes.begin(write);
            if (overlaps) {
                assertThat(writes.indexFor(read, PRESENT)).isEqualTo(OwnWrites.UNDER_WAY);
            }
            writes.acknowledged(write, PRESENT, index);
            assertThat(writes.indexFor(read, PRESENT))
                    .isBetween(overlaps ? index : 0L, (long) index);
        }
    }

    @Test
    void lateAnswersLowerNoIndex() {
        Part part = new Part(0, 0, 4096);
        for (int i = 0; i < 4; i++) {
            writes.begin(part);
        }
        writes.acknowledged(part, PRESENT, 7);
        writes.acknowledged(part, PRESENT, 6);
        writes.acknowledged(part, FORMER, 100);
        assertThat(writes.indexFor(part, PRESENT)).isEqualTo(OwnWrites.UNDER_WAY);
        writes.refused(part);
        assertThat(writes.indexFor(part, PRESENT)).isEqualTo(7);
        assertThat(writes.indexFor(new Part(0, 64 << 10, 4096), PRESENT)).isZero();
    }

    private static Part anyPart(Random random, long extent, int extentBytes) {
        int from = random.nextInt(extentBytes);
        int most = Math.min(extentBytes - from, 1 << random.nextInt(25));
        return new Part(extent, extent * extentBytes + from, 1 + random.nextInt(most));
    }
}
