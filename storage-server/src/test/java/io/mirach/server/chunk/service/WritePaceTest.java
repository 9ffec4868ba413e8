package io.mirach.server.chunk.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.VolumeId;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class WritePaceTest {
    private static final int MIB = 1 << 20;
    private static final long MS = 1_000_000;
    private static final VolumeId QUIET = new VolumeId(100);

    private final WritePace pace = new WritePace();

    @Test
    void busyVolumesShareTheRateEquallyWhateverTheirSizesAndAQuietOneNeverWaits() {
        int[] sizes = {4096, 64 << 10, MIB, MIB};
        long[] taken = new long[sizes.length];
        for (long now = 0; now < 100_000 * MS; now += 10 * MS) {
            for (int volume = 0; volume < sizes.length; volume++) {
                while (pace.turn(new VolumeId(volume + 1), sizes[volume], 4 * MIB, now)
                        .isPresent()) {
                    taken[volume] += sizes[volume];
                }
            }
            if (now % (100 * MS) == 0) {
                assertThat(pace.turn(QUIET, 4096, 4 * MIB, now)).hasValue(0);
            }
        }

        for (long bytes : taken) {
            assertThat(bytes).isBetween(98L * MIB, 102L * MIB);
        }
    }

    @Test
    void aWriteWaitsForThoseBeforeItAndADebtShrinksAtTheRateOfTheMoment() {
        assertThat(pace.turn(QUIET, MIB, 2 * MIB, 0)).hasValue(0);
        assertThat(pace.turn(QUIET, MIB, 2 * MIB, 0)).hasValue(500 * MS);
        assertThat(pace.turn(QUIET, MIB, MIB, 0)).isEqualTo(OptionalLong.empty());
        assertThat(pace.turn(QUIET, MIB, 20 * MIB, 100 * MS)).hasValue(0);
    }
}
