package io.mirach.server.chunk.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class MergeRateTest {
    private static final int BLOCKS_OF_16_MIB = 4096;
    private static final long SECOND = 1_000_000_000;

    @Test
    void eachDataDirHasTheDefaultRate() {
        Supplier<LayerReaper.Rate> rates = LayerReaper.Rate.ofDirs(0);
        assertThat(rates.get().taken(0, BLOCKS_OF_16_MIB)).isEqualTo(SECOND);
        assertThat(rates.get().taken(0, BLOCKS_OF_16_MIB)).isEqualTo(SECOND);
    }

    @Test
    void allDataDirsShareARateThatIsSet() {
        Supplier<LayerReaper.Rate> rates = LayerReaper.Rate.ofDirs(8 << 20);
        assertThat(rates.get().taken(0, BLOCKS_OF_16_MIB)).isEqualTo(2 * SECOND);
        assertThat(rates.get().taken(0, BLOCKS_OF_16_MIB)).isEqualTo(4 * SECOND);
        assertThat(rates.get().taken(60 * SECOND, BLOCKS_OF_16_MIB)).isEqualTo(62 * SECOND);
    }
}
