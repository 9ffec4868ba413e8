package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LiveBlocksTest {
    private static final byte[] NONE = {};

    private final LiveBlocks liveBlocks = new LiveBlocks();

    /** A stripe whose blocks lie in a segment, up to one of them. */
    private static byte[] stripe(long segment, int blocks) {
        LoggedStripe stripe = new LoggedStripe(0);
        for (int i = 0; i < blocks; i++) {
            stripe.setPlace(i, new LoggedBlock(i, segment, i * 4096L));
        }
        return stripe.encode();
    }

    @Test
    void aSegmentIsEmptiedWhenItsLastBlockIsWrittenOver() {
        liveBlocks.changed(NONE, stripe(5, 32));
        liveBlocks.changed(NONE, stripe(5, 10));
        assertThat(liveBlocks.emptied()).isEmpty();
        liveBlocks.changed(stripe(5, 32), stripe(9, 32));
        liveBlocks.changed(stripe(5, 10), stripe(5, 1));
        assertThat(liveBlocks.emptied()).isEmpty();
        liveBlocks.changed(stripe(5, 1), NONE);
        assertThat(liveBlocks.emptied()).containsExactly(5L);
        liveBlocks.forget(5);
        assertThat(liveBlocks.emptied()).isEmpty();
    }

    @Test
    void anOlderSegmentIsEmptiedWhenItHasLostAboutAsManyAsItCanHold() {
        for (int i = 0; i < 56; i++) {
            liveBlocks.changed(stripe(5, 32), NONE);
        }
        assertThat(liveBlocks.emptied()).isEmpty();
        liveBlocks.changed(stripe(5, 32), NONE);
        assertThat(liveBlocks.emptied()).containsExactly(5L);
    }

    @Test
    void aSegmentWhoseLossWasNotNoticedIsNotTakenForEmpty() {
        liveBlocks.changed(NONE, stripe(5, 32));
        liveBlocks.changed(null, stripe(9, 32));
        assertThat(liveBlocks.emptied()).isEmpty();
    }

    @Test
    void aTebibyteOfSegmentsTakesTwoMebibytesWhileTheyComeAndGo() {
        int kept = 131_072;
        for (int segment = 0; segment < 2 * kept; segment++) {
            liveBlocks.changed(NONE, stripe(segment, 1));
            liveBlocks.forget(segment - kept);
        }
        assertThat(liveBlocks.bytes()).isLessThan(2 << 20);
    }

    @Test
    void segmentsInAnyOrderAreCountedAsByAMap() {
        Random random = new Random(1);
        Map<Long, Integer> counts = new TreeMap<>();
        for (int step = 0; step < 2000; step++) {
            long from = random.nextInt(100);
            long to = random.nextInt(100);
            long gone = random.nextInt(100);
            liveBlocks.changed(stripe(from, 1), stripe(to, 1));
            liveBlocks.forget(gone);
            counts.merge(from, -1, Integer::sum);
            counts.merge(to, 1, Integer::sum);
            counts.remove(gone);
            assertThat(liveBlocks.emptied())
                    .isEqualTo(
                            counts.keySet().stream()
                                    .filter(each -> counts.get(each) == 0)
                                    .toList());
        }
    }
}
