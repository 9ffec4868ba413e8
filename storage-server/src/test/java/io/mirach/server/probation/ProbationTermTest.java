package io.mirach.server.probation;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ProbationTermTest {
    private final ProbationTerm term = new ProbationTerm();
    private long nowNanos;

    private long secondsAfterFaultIn(long minutes) {
        nowNanos += MINUTES.toNanos(minutes);
        term.extend(nowNanos);
        return term.leftMs(nowNanos) / 1000;
    }

    @Test
    void relapsesDoubleItUpToAQuarterOfAnHourAndAGoodHourForgets() {
        assertThat(
                        LongStream.of(0, 0, 20, 20, 1, 20, 20, 20, 20, 61)
                                .map(this::secondsAfterFaultIn))
                .containsExactly(30L, 30L, 60L, 120L, 120L, 240L, 480L, 900L, 900L, 30L);
    }
}
