package io.mirach.backup.chain;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

class RateTest {
    private static final int MIB = 1 << 20;

    private final Rate rate = Rate.of(Pace.AUTOMATIC, 64 * MIB);
    private long nowNanos = System.nanoTime();

    /** Sends at the rate, or at what the job can do. Returns the mean MiB/s of the second half. */
    private double run(int seconds, double jobsMibPerSecond, DoubleUnaryOperator millisAtRate) {
        long half = nowNanos + seconds * 500_000_000L;
        long end = nowNanos + seconds * 1_000_000_000L;
        int counted = 0;
        while (nowNanos < end) {
            double mibPerSecond = Math.min(jobsMibPerSecond, rate.bytesPerSecond() / MIB);
            nowNanos += (long) (1e9 / mibPerSecond);
            rate.answered(
                    MIB,
                    nowNanos - (long) (1e6 * millisAtRate.applyAsDouble(mibPerSecond)),
                    nowNanos);
            counted += nowNanos > half ? 1 : 0;
        }
        return counted * 2.0 / seconds;
    }

    @Test
    void itStaysJustBelowWhatTheClusterTakes() {
        assertThat(run(20, 5000, mib -> mib > 1000 ? 30 : 1)).isBetween(750.0, 1000.0);
    }

    @Test
    void distanceIsNoQueue() {
        assertThat(run(20, 500, mib -> 40)).isGreaterThan(490.0);
    }

    @Test
    void itYieldsToGuestsButNotBelowTheLeast() {
        run(10, 1000, mib -> 1);

        assertThat(run(6, 1000, mib -> 20)).isBetween(63.0, 65.0);
    }

    @Test
    void anUnusedRateDoesNotGrow() {
        run(60, 100, mib -> 1);

        assertThat(rate.bytesPerSecond()).isLessThan(210.0 * MIB);
    }
}
