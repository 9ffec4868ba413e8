package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QemuLocksTest {
    /** The first two as a running QEMU 7.2 has them for a raw and a qcow2 image. */
    @ParameterizedTest
    @CsvSource({
        "2: OFDLCK ADVISORY  READ -1 fe:00:2147377 100 101, true",
        "2: OFDLCK ADVISORY  READ -1 fe:00:2147377 101 103, true",
        "1: OFDLCK ADVISORY  READ -1 fe:00:2147377 201 201, false",
        "1: OFDLCK ADVISORY  READ -1 fe:00:2147377 100 100, false",
        "2: OFDLCK ADVISORY  READ -1 fe:00:147377 100 101, false",
        "7: POSIX  ADVISORY  WRITE 32629 fe:00:2147377 0 EOF, false",
        "7: -> POSIX  ADVISORY  WRITE 32629 fe:00:2147377 0 EOF, false",
        "nonsense, false",
    })
    void onlyALockToWriteCounts(String line, boolean expected) {
        assertThat(QemuLocks.isLocked(2_147_377, List.of(line))).isEqualTo(expected);
    }
}
