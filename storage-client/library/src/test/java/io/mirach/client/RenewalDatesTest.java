package io.mirach.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class RenewalDatesTest {
    private static final Instant RIGHT = Instant.parse("2027-01-01T00:00:00Z");
    private static final Instant AHEAD = RIGHT.plus(Duration.ofDays(365));
    private static final long SECOND = 1_000_000_000;

    private final RenewalDates dates = new RenewalDates();

    @Test
    void aCertificateFromAWrongTimeIsReplacedOnceTheClockIsRight() {
        assertThat(dates.isDue(RIGHT, AHEAD, 0)).isTrue();
        dates.renewed(0);
        assertThat(dates.isDue(AHEAD, RIGHT, 5 * SECOND)).isTrue();
    }

    @Test
    void aClockThatStaysWrongRenewsAboutOnceAnHour() {
        int renewals = 0;
        for (long second = 0; second < 86_400; second += 20) {
            if (dates.isDue(RIGHT, AHEAD, second * SECOND)) {
                dates.renewed(second * SECOND);
                renewals++;
            }
        }
        assertThat(renewals).isBetween(24, 36);
        assertThat(dates.isDue(RIGHT, RIGHT, 90_000 * SECOND)).isFalse();
    }
}
