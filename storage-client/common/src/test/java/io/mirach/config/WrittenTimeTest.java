package io.mirach.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WrittenTimeTest {
    @ParameterizedTest
    @CsvSource({
        "500ms, PT0.5S",
        "90s, PT90S",
        "30 m, PT30M",
        "2h, PT2H",
        "7d, P7D",
        "7D, P7D",
        "7 days, P7D",
        "' 1 Day ', P1D",
        "2w, P14D",
        "1y, P365D",
        "2 years, P730D",
        "1y2w, P379D",
        "2 weeks, P14D",
        "1h30m, PT90M",
        "1H30M, PT90M",
        "1d 12h, PT36H",
        "1w2d3h4m5s6ms, PT219H4M5.006S",
        "90 seconds, PT90S",
        "5min, PT5M",
        "PT1H, PT1H",
        "pt1h30m, PT90M",
        "P7D, P7D",
        "P2W, P14D",
        "0s, PT0S",
        "0, PT0S",
        "999999h, PT999999H",
    })
    void timesAreReadAsPeopleWriteThem(String text, Duration time) {
        assertThat(WrittenTime.parse(text)).isEqualTo(time);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", " ", "5", "soon", "s", "-1s", "1.5h", "30m1h", "1h2h", "1h30", "7 dys", "P1M",
                "P1Y", "PT-1H", "-PT1H", "P", "1s!", "1,5h", "0x5s"
            })
    void whatIsNoTimeIsQuoted(String text) {
        assertThatThrownBy(() -> WrittenTime.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("not a time: '");
    }

    @ParameterizedTest
    @ValueSource(strings = {"9999999d", "999999999999999w", "P9999999D", "PT99999999999999999H"})
    void whatNoClockCountsToIsRefused(String text) {
        assertThatThrownBy(() -> WrittenTime.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(text);
    }

    @Test
    void aLoneCapitalMIsNotGuessedAt() {
        assertThatThrownBy(() -> WrittenTime.parse("6M")).hasMessageContaining("write 6m");
    }

    @Test
    void aNumberAloneMeansSecondsOnlyWhereItAlwaysDid() {
        assertThat(WrittenTime.parseSeconds(" 60 ")).isEqualTo(Duration.ofMinutes(1));
        assertThat(WrittenTime.parseSeconds("3s")).isEqualTo(Duration.ofSeconds(3));
        assertThat(WrittenTime.parseSeconds("0")).isZero();
        assertThatThrownBy(() -> WrittenTime.parseSeconds("-5")).hasMessageContaining("'-5'");
        assertThatThrownBy(() -> WrittenTime.parseSeconds("99999999999999999999"))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
