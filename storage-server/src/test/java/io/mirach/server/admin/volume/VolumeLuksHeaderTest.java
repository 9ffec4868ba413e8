package io.mirach.server.admin.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.EncryptionView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Headers that QEMU writes are in {@code LuksCases}. */
class VolumeLuksHeaderTest {
    private static final String ID = "fb727ada-b0cd-43e9-82a9-1459f55127a7";
    private static final int SIZE = 1 << 20;

    private final ByteBuffer volume = ByteBuffer.allocate(SIZE);

    private Optional<EncryptionView.Luks> found() {
        return VolumeLuksHeader.find(
                SIZE, at -> volume.slice(Math.toIntExact(at), VolumeLuksHeader.PIECE_BYTES));
    }

    private void put(int at, String text) {
        volume.put(at, text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private void header(int at, int version) {
        volume.putLong(at, 0x4c55_4b53_babe_0000L + version);
        put(at + 8, "aes");
        put(at + 40, "xts-plain64");
        put(at + 168, ID);
    }

    private void qcow2(long headerAt) {
        volume.putInt(0, 0x5146_49fb).putInt(4, 3).putInt(32, 2).putInt(100, 112);
        volume.putInt(112, 0x6803_f857).putInt(116, 3);
        volume.putInt(128, 0x0537_be77).putInt(132, 16).putLong(136, headerAt);
    }

    @Test
    void anEmptyVolumeAndAnUnknownVersionHaveNone() {
        assertThat(found()).isEmpty();
        header(0, 3);
        assertThat(found()).isEmpty();
    }

    @Test
    void theSecondVersionHasItsCipherInJson() {
        header(0, 2);
        put(4096, "{\"segments\":{\"0\":{\"encryption\":\"serpent-xts-plain64\"}}}");
        assertThat(found())
                .contains(
                        new EncryptionView.Luks(
                                2, false, Optional.of("serpent-xts-plain64"), Optional.of(ID)));
    }

    @Test
    void aDiskThatIsPartlyPlainHasNoCipher() {
        header(0, 2);
        put(
                4096,
                "{\"segments\":{\"0\":{\"encryption\":\"aes-xts-plain64\"},\"1\":{\"type\":\"linear\"}}}");
        assertThat(found().orElseThrow().cipher()).isEmpty();
    }

    @Test
    void aGuestPutsNoTextOfItsOwnOnAnAdministratorsScreen() {
        header(0, 1);
        put(8, "\033[2J");
        put(168, "\nstate");
        assertThat(found())
                .contains(new EncryptionView.Luks(1, false, Optional.empty(), Optional.empty()));
        header(0, 2);
        put(4096, "[".repeat(60_000));
        assertThat(found().orElseThrow().cipher()).isEmpty();
    }

    @Test
    void aQcow2ImageCountsOnlyWhileItSaysToUseItsHeader() {
        qcow2(SIZE - 512);
        header(SIZE - 512, 1);
        assertThat(found())
                .contains(
                        new EncryptionView.Luks(
                                1, true, Optional.of("aes-xts-plain64"), Optional.of(ID)));
        volume.putInt(32, 0);
        assertThat(found()).isEmpty();
    }

    @Test
    void pointersAndLengthsThatLeadNowhereAreNoHeader() {
        header(65_536, 1);
        for (long at : new long[] {0, -512, SIZE, Long.MIN_VALUE, 65_535}) {
            qcow2(at);
            assertThat(found()).isEmpty();
        }
        for (int lengthAt : new int[] {100, 116}) {
            qcow2(65_536);
            assertThat(found()).isPresent();
            volume.putInt(lengthAt, -8);
            assertThat(found()).isEmpty();
        }
    }
}
