package io.mirach.raft.ratis;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BrakeTest {
    private final Brake brake = new Brake();

    @Test
    void oneThatHasLetGoRestsForAMinute() {
        brake.pull(1_000, 0);
        brake.passed(4_000, 0);
        assertThat(brake.leftNanos(0)).isEqualTo(SECONDS.toNanos(4));

        brake.letGo(0);
        assertThat(brake.pull(1_000, SECONDS.toNanos(59))).isFalse();
        assertThat(brake.leftNanos(0)).isZero();
        assertThat(brake.pull(1_000, SECONDS.toNanos(60))).isTrue();
    }

    @Test
    void aWaitThatItDidNotCauseChangesNothing() {
        brake.letGo(0);
        assertThat(brake.pull(1_000, 0)).isTrue();
    }
}
