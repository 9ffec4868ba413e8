package io.mirach.server.admin.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RecentCountsTest {
    private final Volume volume =
            MetaFixtures.after(MetaFixtures.form(), MetaFixtures.create("db"))
                    .image()
                    .orElseThrow()
                    .volumeNamed("db")
                    .orElseThrow();
    private long second;
    private final RecentCounts counts = new RecentCounts(() -> 1000 * second);

    /** Polls each second. Returns when the nodes were asked. */
    private List<Long> pollUntil(long end, Map<VolumeId, Long> answer) {
        List<Long> asked = new ArrayList<>();
        for (; second < end; second++) {
            counts.refresh(
                    List.of(volume),
                    due -> {
                        asked.add(second);
                        return CompletableFuture.completedFuture(answer);
                    });
        }
        return asked;
    }

    @Test
    void aLargerCountHoldsLonger() {
        assertThat(pollUntil(20, Map.of(volume.id(), 4096L))).containsExactly(0L, 11L);
        assertThat(pollUntil(70, Map.of(volume.id(), 1L << 40))).containsExactly(22L, 63L);
    }

    @Test
    void withoutAnAnswerTheOldCountStaysAndNodesAreAskedLessAndLess() {
        pollUntil(1, Map.of(volume.id(), 4096L));

        assertThat(pollUntil(30, Map.of())).containsExactly(11L, 12L, 14L, 18L, 26L);
        assertThat(counts.bytes(volume)).contains(4096L);
        assertThat(counts.oldestAgeMs(List.of(volume))).hasValue(30_000);
    }
}
