package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PulseTest {
    @Test
    void aPauseEndsOnTheGridAndNeverLater() {
        for (long pauseMs : new long[] {401, 500, 1000, 7500, 20_000}) {
            for (long nowMs = -300; nowMs < 1000; nowMs++) {
                long shortened = Pulse.shortenedMs(pauseMs, nowMs);
                assertThat((nowMs + shortened) % Pulse.GRID_MS).isZero();
                assertThat(shortened).isBetween(pauseMs - Pulse.GRID_MS + 1, pauseMs);
            }
        }
    }

    @Test
    void aShortPauseStays() {
        for (long pauseMs : new long[] {0, 1, 200, 400}) {
            assertThat(Pulse.shortenedMs(pauseMs, 1234)).isEqualTo(pauseMs);
        }
    }
}
