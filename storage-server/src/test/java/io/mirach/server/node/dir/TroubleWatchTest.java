package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.cluster.WriteGate;
import io.mirach.server.cluster.observation.DirTrouble;
import io.mirach.server.store.failure.FailingJobs;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class TroubleWatchTest {
    private static final WriteGate SLOWED = WriteGate.slowedBy(0.5);

    private final TroubleWatch watch = new TroubleWatch();
    private long nowNanos = -TimeUnit.DAYS.toNanos(1);

    /** Looks once a second, and returns the last finding. */
    private OptionalLong after(int looks, WriteGate gate) {
        OptionalLong rate = OptionalLong.empty();
        for (int i = 0; i < looks; i++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            rate =
                    watch.look(gate, List.of(), nowNanos)
                            .map(DirTrouble::throttledTo)
                            .orElse(OptionalLong.empty());
        }
        return rate;
    }

    @Test
    void waitingIsReportedAfterASecond() {
        assertThat(after(1, WriteGate.WAIT)).isEmpty();
        assertThat(after(1, WriteGate.WAIT)).hasValue(0);
    }

    @Test
    void slowingIsReportedAfterFiveSecondsWithItsRate() {
        assertThat(after(5, SLOWED)).isEmpty();
        assertThat(after(1, SLOWED)).hasValue(SLOWED.bytesPerSecond());
    }

    @Test
    void aGateThatHoversIsReportedWithoutABreak() {
        for (int round = 0; round < 3; round++) {
            after(3, SLOWED);
            after(10, WriteGate.OPEN);
        }
        for (int second = 0; second < 200; second++) {
            assertThat(after(1, second % 20 == 0 ? SLOWED : WriteGate.OPEN)).isPresent();
        }
        assertThat(after(10, WriteGate.OPEN)).isPresent();
        assertThat(after(1, WriteGate.OPEN)).isEmpty();
    }

    @Test
    void shortSpellsFarApartAreNotReported() {
        for (int round = 0; round < 10; round++) {
            assertThat(after(4, SLOWED)).isEmpty();
            after(30, WriteGate.OPEN);
        }
    }

    @Test
    void aFullDiskIsLeftToItsOwnCheck() {
        assertThat(after(5, WriteGate.WAIT)).isPresent();
        assertThat(after(1, WriteGate.FULL)).isEmpty();
        assertThat(after(10, WriteGate.MERGES_ONLY)).isEmpty();
    }

    @Test
    void manyLongErrorsDoNotSwellTheHeartbeat() {
        var failure = new FailingJobs.Failure("cleaning", "x".repeat(10_000), 1);
        DirTrouble trouble =
                watch.look(WriteGate.OPEN, Collections.nCopies(100, failure), 0).orElseThrow();
        assertThat(trouble.failingJobs()).hasSize(5).allMatch(job -> job.error().length() == 300);
    }
}
