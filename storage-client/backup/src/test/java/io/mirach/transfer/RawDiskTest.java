package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RawDiskTest {
    private final RawDisk disk = new RawDisk("a.img", Optional.empty());

    private static void assertRefused(ErrorCode code, String why, Runnable check) {
        assertThatThrownBy(check::run)
                .hasMessageContaining(why)
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(code);
                            assertThat(e.remedy()).contains("--format raw");
                        });
    }

    @Test
    void anotherFormatIsRefusedByName() {
        byte[] gzip = {0x1f, (byte) 0x8b, 8, 0};
        assertRefused(
                ErrorCode.INVALID_ARGUMENT, "compressed by gzip", () -> disk.checkBeginning(gzip));
        byte[] footer = Arrays.copyOf("conectix".getBytes(StandardCharsets.US_ASCII), 512);
        assertRefused(
                ErrorCode.INVALID_ARGUMENT,
                "VHD",
                () -> disk.checkEnd(new byte[4_096], footer, 1 << 20));
    }

    @Test
    void whatEndsWithinASectorWasCut() {
        assertRefused(
                ErrorCode.MALFORMED,
                "within a sector",
                () -> disk.checkEnd(new byte[512], new byte[512], 1_000_001));
        assertThatCode(() -> disk.checkEnd(new byte[512], new byte[512], 1_000_448))
                .doesNotThrowAnyException();
    }

    @Test
    void whatEndsBeforeItsPartitionsWasCut() {
        byte[] beginning = new byte[512];
        beginning[510] = 0x55;
        beginning[511] = (byte) 0xaa;
        beginning[450] = (byte) 0x83;
        // From sector 16 on, 16 of them: until 16 KiB.
        beginning[454] = 16;
        beginning[458] = 16;
        assertThatCode(() -> disk.checkEnd(beginning, new byte[512], 16 << 10))
                .doesNotThrowAnyException();
        assertRefused(
                ErrorCode.MALFORMED,
                "partition 1 ends at 16 KiB",
                () -> disk.checkEnd(beginning, new byte[512], (16 << 10) - 512));
    }

    @ParameterizedTest
    @CsvSource({
        "0, 7",
        "1, 7",
        "511, 7",
        "512, 512",
        "513, 1",
        "5000, 7",
        "5000, 700",
        "5000, 5000"
    })
    void theEndOfAStreamIsRememberedHoweverItComes(int length, int step) throws IOException {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        RawDisk.Watched in = new RawDisk.Watched(new ByteArrayInputStream(bytes));
        byte[] some = new byte[step + 3];
        int read = 0;
        for (int count = in.read(some, 3, step); count >= 0; count = in.read(some, 3, step)) {
            read += count;
        }
        assertThat(read).isEqualTo(length);
        assertThat(in.sizeBytes()).isEqualTo(length);
        assertThat(in.end())
                .isEqualTo(Arrays.copyOfRange(bytes, Math.max(0, length - 512), length));
    }
}
