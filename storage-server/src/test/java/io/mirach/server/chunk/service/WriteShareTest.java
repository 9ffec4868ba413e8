package io.mirach.server.chunk.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A busy volume keeps its share full, at a disk that writes 100 bytes in a millisecond. */
class WriteShareTest {
    private static final long MS = 1_000_000;
    private static final long LEAST_BYTES = 100;

    private final WriteShare share = new WriteShare(LEAST_BYTES);
    private long nowNanos;

    /**
     * Returns the quiet volume's mean latency in ms. Nothing queues while the network has space.
     */
    private double run(int seconds, long networkNanos, long pauseNanos) {
        long sumNanos = 0;
        int writes = 0;
        for (long end = nowNanos + seconds * 1000 * MS; nowNanos < end; writes++) {
            long nanos = MS / 2 + Math.max(networkNanos, share.bytes() * MS / 100);
            nowNanos += nanos + pauseNanos;
            sumNanos += nanos;
            share.heldBack();
            share.delayed(share.took(nanos, nowNanos), nanos + pauseNanos);
        }
        return (double) sumNanos / writes / MS;
    }

    @Test
    void aVolumeThatWaitsForEachWriteLosesAtMostAQuarter() {
        assertThat(run(600, 0, 0)).isLessThan(1.5 * 1.25 * 1.1);
    }

    @Test
    void aVolumeThatWritesRarelyLetsTheShareGrowButNotWithoutEnd() {
        assertThat(run(600, 0, 200 * MS)).isBetween(8.0, 13.0);
    }

    @Test
    void theShareFillsANetworkThatHasBecomeSlow() {
        run(10, 0, 0);
        run(10, 10 * MS, 0);
        assertThat(run(60, 10 * MS, 0)).isLessThan(10.5 * 1.3);
        assertThat(share.bytes()).isGreaterThanOrEqualTo(10 * LEAST_BYTES);
    }

    @Test
    void aShareThatHoldsNobodyBackDoesNotGrow() {
        for (int i = 0; i < 100; i++) {
            share.delayed(share.took(MS, i * MS), 100 * MS);
        }
        assertThat(share.bytes()).isEqualTo(LEAST_BYTES);
    }
}
