package io.mirach.server.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class YieldingTest {
    private static final long PAGE_NANOS = 5_000_000;
    private static final int PAGES = 1000;

    @ParameterizedTest
    @CsvSource({"0, 0, 1", "1, 0, 4", "1, 1, 4", "1, 5, 6", "0, 1, 2"})
    void aCopyTakesAQuarterOfTheTimeBesideClientsUnlessItsRateAllowsLess(
            int requests, int paced, double stretch) {
        long now = 0;
        Yielding yielding = new Yielding(now);
        for (long page = 0; page < PAGES; page++) {
            now += PAGE_NANOS;
            now += yielding.waitNanos(paced * PAGE_NANOS, page * requests, now);
        }
        assertThat((double) now / (PAGES * PAGE_NANOS)).isCloseTo(stretch, within(0.05));
    }
}
