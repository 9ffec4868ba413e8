package io.mirach.server.probation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HeardFindingsTest {
    private final HeardFindings findings = new HeardFindings();

    private void hear(long leftMs) {
        findings.heard("node", List.of(Finding.of(new UUID(0, 1), Cause.CUT_OFF, "", leftMs)), 0);
    }

    @Test
    void noFindingOutlastsTheLongestTerm() {
        hear(Long.MAX_VALUE);

        assertThat(findings.all(MINUTES.toNanos(15) - 1))
                .extracting(Finding::rank)
                .containsExactly(Rank.UNREACHABLE);
        assertThat(findings.all(MINUTES.toNanos(15))).isEmpty();
    }

    @Test
    void aNegativeTimeDoesNotOverflow() {
        hear(Long.MIN_VALUE);

        assertThat(findings.all(MILLISECONDS.toNanos(1))).isEmpty();
    }
}
