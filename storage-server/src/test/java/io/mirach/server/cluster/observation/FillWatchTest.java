package io.mirach.server.cluster.observation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FillWatchTest {
    private final FillWatch watch = new FillWatch();

    private boolean isChanging(long mebibytes, long second) {
        return watch.isChanging(mebibytes << 20, TimeUnit.SECONDS.toNanos(second));
    }

    @Test
    void aSteadyFillCountsOnlyWhileItAddsATenthInFifteenSeconds() {
        assertThat(isChanging(60, 0)).isFalse();
        for (int second = 1; second < 130; second++) {
            assertThat(isChanging(100L * second, second)).isTrue();
        }
        assertThat(isChanging(100_000, 1000)).isTrue();
        assertThat(isChanging(101_500, 1015)).isFalse();
        assertThat(isChanging(80_000, 1016)).isTrue();
    }
}
