package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LiveBlocksTest {
    private final LiveBlocks liveBlocks = new LiveBlocks();

    private Map<Long, Integer> visited() {
        Map<Long, Integer> found = new TreeMap<>();
        liveBlocks.forEach((segment, blocks, file) -> found.put(segment, blocks));
        return found;
    }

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
        assertThat(visited()).isEqualTo(Map.of(5L, 0, 9L, 3));
        assertThat(liveBlocks.total()).isEqualTo(3);
    }

    @Test
    void aTebibyteOfSegmentsTakesThreeMebibytesWhileTheyComeAndGo() {
        int kept = 131_072;
        for (int segment = 0; segment < 2 * kept; segment++) {
            liveBlocks.add(segment, 1);
            liveBlocks.forget(segment - kept);
        }
        assertThat(liveBlocks.bytes()).isLessThan(3 << 20);
        assertThat(visited()).hasSize(kept);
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
            Map<Long, Integer> expected = new TreeMap<>(counts);
            expected.replaceAll((segment, blocks) -> Math.max(0, blocks));
            assertThat(visited()).isEqualTo(expected);
            assertThat(liveBlocks.total())
                    .isEqualTo(counts.values().stream().mapToLong(each -> each).sum());
        }
    }
}
