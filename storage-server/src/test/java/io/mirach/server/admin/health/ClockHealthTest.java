package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.time.AgreedTime;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClockHealthTest {
    private static final long DAY = 86_400_000;

    @Test
    void aClockThatDiffersIsNamedAndAPauseSaysWhenItEnds() {
        assertThat(ClockHealth.of(new AgreedTime(AgreedTime.State.AGREED, 1, 1, 1, 0), Map.of()))
                .isEmpty();
        assertThat(
                        ClockHealth.of(
                                new AgreedTime(AgreedTime.State.JUMPED, 0, 0, 365 * DAY, DAY),
                                Map.of("node-2", -90_000L)))
                .extracting(reason -> reason.code() + ": " + reason.detail())
                .containsExactly(
                        "CLOCK_DIFFERS: the clock of node node-2 is 90 s behind",
                        "EXPIRY_PAUSED: snapshots and the trash do not expire for 24 h more: most clocks have jumped by 365 d, or the cluster was off that long");
    }
}
