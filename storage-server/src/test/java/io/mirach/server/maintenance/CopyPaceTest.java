package io.mirach.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CopyPaceTest {
    private static final long MIB = 1 << 20;
    private static final int ROUND_MIB = 100_000;

    private long nowNanos;
    private int diskMiBPerSecond = 1000;
    private boolean urgent;
    private long syncMs;

    private static CopyPace pace(long configured) {
        return new CopyPace(new CopyPace.Limit(configured, () -> 2));
    }

    /** Returns its MiB per second. */
    private long round(CopyPace pace, int mib) {
        pace.opened(mib * MIB, false, nowNanos);
        for (int page = 0; page < mib; page++) {
            nowNanos += 1_000_000_000L / diskMiBPerSecond;
            nowNanos += pace.taken(MIB, urgent, syncMs, nowNanos);
        }
        pace.ended();
        return Math.round((double) pace.bytesPerSecond() / MIB);
    }

    @Test
    void aCopyKeepsItsRateAndYieldsToSlowSyncs() {
        assertThat(round(pace(0), ROUND_MIB)).isEqualTo(192);
        assertThat(round(pace(10 * MIB), ROUND_MIB)).isEqualTo(10);
        assertThat(round(pace(600 * MIB), ROUND_MIB)).isEqualTo(300);
        syncMs = 100;
        assertThat(round(pace(0), ROUND_MIB)).isEqualTo(48);
    }

    @Test
    void nothingHoldsACopyThatIsUnlimitedOrNeededForAMajority() {
        syncMs = 100;
        assertThat(round(pace(Long.MAX_VALUE), ROUND_MIB)).isEqualTo(1000);
        urgent = true;
        assertThat(round(pace(MIB), ROUND_MIB)).isEqualTo(1000);
    }

    @Test
    void theDirsOfANodeShareItsLimit() {
        CopyPace.Limit limit = new CopyPace.Limit(MIB, () -> 2);
        long first = new CopyPace(limit).taken(MIB, false, 0, 0);
        assertThat(new CopyPace(limit).taken(MIB, false, 0, 0)).isEqualTo(first + 1_000_000_000L);
    }

    @Test
    void roundsThatDoNotHalveDoubleTheRateAndThenSlowTheWrites() {
        diskMiBPerSecond = 500;
        CopyPace pace = pace(0);
        round(pace, 3 * ROUND_MIB);
        assertThat(round(pace, ROUND_MIB)).isEqualTo(192);
        assertThat(round(pace, ROUND_MIB)).isEqualTo(384);
        assertThat(round(pace, ROUND_MIB)).isEqualTo(500);
        assertThat(pace.writeBytesPerSecond()).isZero();
        round(pace, ROUND_MIB);
        assertThat(pace.writeBytesPerSecond()).isEqualTo(125 * MIB);
        round(pace, ROUND_MIB);
        assertThat(pace.writeBytesPerSecond()).isEqualTo(125 * MIB / 2);
    }
}
