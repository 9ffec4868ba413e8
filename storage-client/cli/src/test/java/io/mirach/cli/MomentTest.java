package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** It is 2027-01-15T08:00Z. */
class MomentTest {
    private final List<String> notes = new ArrayList<>();

    private Moment in(String zone) {
        FakeClock clock = new FakeClock();
        clock.zone = ZoneId.of(zone);
        return new Moment(() -> clock, notes::add);
    }

    @ParameterizedTest
    @CsvSource({
        "Asia/Tokyo, 15m, 2027-01-15T07:45:00Z",
        "Asia/Tokyo, 2d, 2027-01-13T08:00:00Z",
        "Asia/Tokyo, 2027-01-15 16:00:00+09:00, 2027-01-15T07:00:00Z",
        "Asia/Tokyo, 2027-01-15 16:00:00 +0900, 2027-01-15T07:00:00Z",
        "Asia/Tokyo, 2027-01-15 09:00:00 UTC, 2027-01-15T09:00:00Z",
        "Asia/Tokyo, 2027-01-15t07:00:01.25z, 2027-01-15T07:00:01.250Z",
        "UTC, 2027-01-15T09:00, 2027-01-15T09:00:00Z",
        "Europe/London, 2027-01-15, 2027-01-15T00:00:00Z"
    })
    void aTimeWithOneMeaningGetsNoNote(String zone, String text, Instant expected) {
        assertThat(in(zone).pastMs("--at", text)).isEqualTo(expected.toEpochMilli());
        assertThat(notes).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "Asia/Tokyo, 2027-01-15T07:00, +09:00",
        "Asia/Tokyo, 2027-01-16T07:00, +09:00",
        "America/New_York, 2027-01-15T07:00, -05:00",
        "Europe/London, 2026-07-01T12:00, +01:00"
    })
    void outsideUtcATimeWithoutZoneStaysUtcWithOneNote(String zone, String text, String offset) {
        Moment moments = in(zone);
        moments.pastMs("--at", text);

        assertThat(moments.pastMs("--at", text))
                .isEqualTo(Instant.parse(text + ":00Z").toEpochMilli());
        assertThat(notes).singleElement().asString().contains("UTC", text + offset);
    }

    @Test
    void aTimeThatHasPassedOnlyLocallyIsRefused() {
        assertThatThrownBy(() -> in("Asia/Tokyo").pastMs("--at", "2027-01-15 16:59:58"))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
                            assertThat(e.remedy()).endsWith("--at 2027-01-15T16:59:58+09:00");
                        });
    }
}
