package io.mirach.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WrittenSizeTest {
    @ParameterizedTest
    @CsvSource({
        "1.5TiB, 1649267441664",
        "0.5g, 536870912",
        ".5 GiB, 536870912",
        "4096 bytes, 4096",
        "1b, 1",
        "7.999999EiB, 9223370883933274112",
    })
    void fractionsAndUnitsAreReadAsPeopleWriteThem(String text, long bytes) {
        assertThat(WrittenSize.parse(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @CsvSource({"1.1GiB, 1181116006.4", "1.2TiB, 1319413953331.2", "0.3MiB, 314572.8"})
    void aFractionThatDoesNotComeOutEvenIsRoundedUpToABlock(String text, double exact) {
        long bytes = WrittenSize.parse(text);
        assertThat(bytes % 4096).isZero();
        assertThat(bytes - exact).isBetween(0.0, 4096.0);
    }

    @Test
    void decimalUnitsAreRefusedWithWhatToWrite() {
        assertThatThrownBy(() -> WrittenSize.parse("1.5gb")).hasMessageEndingWith("write 1.5GiB");
    }

    @Test
    void ratesMayNameTheSecond() {
        assertThat(WrittenSize.parsePerSecond("64MiB/s")).isEqualTo(64L << 20);
        assertThat(WrittenSize.parsePerSecond("1.5g / sec")).isEqualTo(3L << 29);
        assertThat(WrittenSize.parsePerSecond("65536")).isEqualTo(65536);
        assertThatThrownBy(() -> WrittenSize.parse("64MiB/s")).hasMessageContaining("64MiB/s");
    }
}
