package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiskLayoutTest {
    private static final long GIB = 1L << 30;

    private final byte[] disk = new byte[ImageSource.BEGINNING_BYTES];
    private final ByteBuffer fields = ByteBuffer.wrap(disk).order(ByteOrder.LITTLE_ENDIAN);

    private void put(int offset, String text) {
        fields.put(offset, text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private void mbr(int entry, int type, int first, int count) {
        put(510, "U\u00aa");
        fields.put(446 + 16 * entry + 4, (byte) type);
        fields.putInt(446 + 16 * entry + 8, first);
        fields.putInt(446 + 16 * entry + 12, count);
    }

    private void assertEnd(long expected) {
        assertThat(DiskLayout.endIn(disk))
                .hasValueSatisfying(end -> assertThat(end.offsetBytes()).isEqualTo(expected));
    }

    private void assertNoEnd() {
        assertThat(DiskLayout.endIn(disk)).isEmpty();
    }

    @Test
    void theLastPartitionOfAnMbrCounts() {
        mbr(0, 0x83, 2_048, (int) (GIB / 512));
        mbr(2, 0x82, 3_000_000, 1_000);
        assertEnd(3_001_000L * 512);
    }

    @Test
    void codeOfABootSectorIsNoPartitionTable() {
        mbr(0, 0x83, 2_048, 4_096);
        fields.put(446 + 16, (byte) 0x42);
        assertNoEnd();
        fields.put(446 + 16, (byte) 0x80);
        assertEnd((2_048 + 4_096) * 512);
        put(82, "FAT32   ");
        assertNoEnd();
    }

    @ParameterizedTest
    @ValueSource(ints = {512, 4_096})
    void aGptCountsIfItIsWhole(int sector) {
        mbr(0, 0xee, 1, -1);
        put(sector, "EFI PART");
        fields.putInt(sector + 12, 92);
        fields.putLong(sector + 72, 2);
        fields.putInt(sector + 80, 128);
        fields.putInt(sector + 84, 128);
        int second = 2 * sector + 128;
        fields.putLong(second, 7).putLong(second + 40, 999_999);
        assertNoEnd();
        CRC32 crc = new CRC32();
        crc.update(disk, sector, 92);
        fields.putInt(sector + 16, (int) crc.getValue());
        assertEnd(1_000_000L * sector);
    }

    @Test
    void fileSystemsWithoutPartitionsCount() {
        put(1_080, "S\u00ef");
        fields.putInt(1_028, 262_144).putInt(1_048, 2);
        assertEnd(GIB);
        put(0, "XFSB");
        ByteBuffer.wrap(disk).putInt(4, 4_096).putLong(8, 524_288);
        assertEnd(2 * GIB);
    }

    @Test
    void isoImagesMayEndBeforeTheirPartitions() {
        mbr(0, 0x17, 1, 1_000_000);
        put(32_769, "CD001");
        assertNoEnd();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 511, 512, 600, 1_082, 4_200})
    void shortBeginningsTellNothing(int length) {
        put(512, "EFI PART");
        fields.putInt(524, 92);
        put(1_080, "S\u00ef");
        assertThat(DiskLayout.endIn(Arrays.copyOf(disk, length))).isEmpty();
    }
}
