package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LiveBlocksTest {
    private final LiveBlocks liveBlocks = new LiveBlocks();

    @Test
    void aNewCountKeepsTheSegmentsThatAreKnown() {
        liveBlocks.add(5, 32);
        liveBlocks.add(9, 1);
        liveBlocks.add(7, 1);
        liveBlocks.forget(7);
        assertThat(liveBlocks.isDoubted()).isTrue();

        liveBlocks.reset();
        liveBlocks.add(9, 3);

        assertThat(liveBlocks.isDoubted()).isFalse();
        assertThat(liveBlocks.emptiest(10)).containsExactly(5, 9);
        assertThat(liveBlocks.total()).isEqualTo(3);
    }

    @Test
    void aTebibyteOfSegmentsTakesTwoMebibytesWhileTheyComeAndGo() {
        int kept = 131_072;
        for (int segment = 0; segment < 2 * kept; segment++) {
            liveBlocks.add(segment, 1);
            liveBlocks.forget(segment - kept);
        }
        assertThat(liveBlocks.bytes()).isLessThan(2 << 20);
    }

    @Test
    void segmentsInAnyOrderAreCountedAsByAMap() {
        Random random = new Random(1);
        Map<Long, Integer> counts = new TreeMap<>();
        for (int step = 0; step < 2000; step++) {
            long changed = random.nextInt(100);
            int gain = random.nextInt(9) - 3;
            long gone = random.nextInt(400);
            liveBlocks.add(changed, gain);
            liveBlocks.forget(gone);
            counts.merge(changed, gain, Integer::sum);
            counts.remove(gone);
            assertThat(liveBlocks.emptiest(4))
                    .isEqualTo(
                            counts.keySet().stream()
                                    .filter(each -> counts.get(each) <= 4)
                                    .sorted(Comparator.comparing(counts::get))
                                    .mapToLong(each -> each)
                                    .toArray());
            assertThat(liveBlocks.total())
                    .isEqualTo(counts.values().stream().mapToLong(each -> each).sum());
        }
    }
}
