package io.mirach.transfer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * How large a disk must be by its own account: partition tables and file systems say where they
 * end. An image that ends before was cut short.
 */
final class DiskLayout {
    private static final int SECTOR_BYTES = 512;
    private static final int MBR_ENTRIES = 446;
    private static final int PROTECTIVE = 0xee;

    /**
     * @param what {@code its partition 2}
     */
    record End(String what, long offsetBytes) {}

    private final ByteBuffer disk;

    private DiskLayout(byte[] beginning) {
        // A short one is as if zeroes followed.
        byte[] whole = Arrays.copyOf(beginning, ImageSource.BEGINNING_BYTES);
        this.disk = ByteBuffer.wrap(whole).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** The furthest end that the beginning of a disk tells of; empty if it tells of none. */
    static Optional<End> endIn(byte[] beginning) {
        DiskLayout layout = new DiskLayout(beginning);
        if (layout.has(32_769, "CD001")) {
            // Partition tables of bootable ISO images are rounded up beyond their end.
            return Optional.empty();
        }
        // Partition tables first: they may leave in place what a former file system wrote.
        return layout.gpt(SECTOR_BYTES)
                .or(() -> layout.gpt(4_096))
                .or(layout::mbr)
                .or(layout::fileSystem);
    }

    private boolean has(int offset, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        return disk.capacity() >= offset + bytes.length
                && ByteBuffer.wrap(bytes).equals(disk.slice(offset, bytes.length));
    }

    private Optional<End> fileSystem() {
        if (has(0, "XFSB")) {
            // Its numbers are big-endian.
            ByteBuffer xfs = disk.duplicate().order(ByteOrder.BIG_ENDIAN);
            return end("its XFS file system", xfs.getLong(8), xfs.getInt(4));
        }
        if (has(3, "NTFS    ")) {
            return end("its NTFS file system", disk.getLong(40), disk.getShort(11));
        }
        int ext = 1_024;
        if (has(ext + 56, "\u0053\u00ef")
                && disk.getInt(ext + 24) >= 0
                && disk.getInt(ext + 24) <= 6) {
            boolean wide = (disk.getInt(ext + 96) & 0x80) != 0;
            long high = wide ? disk.getInt(ext + 336) & 0xffffffffL : 0;
            long blocks = high << 32 | (disk.getInt(ext + 4) & 0xffffffffL);
            return end("its ext file system", blocks, 1_024L << disk.getInt(ext + 24));
        }
        return Optional.empty();
    }

    /** Nothing if the numbers make no sense. */
    private static Optional<End> end(String what, long units, long unitBytes) {
        boolean sane = units > 0 && unitBytes > 0 && units <= Long.MAX_VALUE / unitBytes;
        return sane ? Optional.of(new End(what, units * unitBytes)) : Optional.empty();
    }

    private Optional<End> gpt(int sectorBytes) {
        if (!has(sectorBytes, "EFI PART") || !gptIsWhole(sectorBytes)) {
            return Optional.empty();
        }
        long table = disk.getLong(sectorBytes + 72) * sectorBytes;
        int count = disk.getInt(sectorBytes + 80);
        int entryBytes = disk.getInt(sectorBytes + 84);
        Optional<End> furthest = Optional.empty();
        for (int i = 0; i < count && entryBytes >= 128; i++) {
            long at = table + (long) i * entryBytes;
            if (at < 0 || at + entryBytes > disk.capacity()) {
                break;
            }
            int entry = (int) at;
            boolean used = disk.getLong(entry) != 0 || disk.getLong(entry + 8) != 0;
            if (used) {
                furthest =
                        further(
                                furthest,
                                end(
                                        "partition " + (i + 1),
                                        disk.getLong(entry + 40) + 1,
                                        sectorBytes));
            }
        }
        return furthest;
    }

    /** By its checksum, which is computed with zero in its own place. */
    private boolean gptIsWhole(int header) {
        int length = disk.getInt(header + 12);
        if (length < 92 || length > SECTOR_BYTES || header + length > disk.capacity()) {
            return false;
        }
        byte[] bytes = new byte[length];
        disk.get(header, bytes);
        ByteBuffer.wrap(bytes).putInt(16, 0);
        CRC32 crc = new CRC32();
        crc.update(bytes);
        return (int) crc.getValue() == disk.getInt(header + 16);
    }

    private Optional<End> mbr() {
        boolean fileSystem = has(3, "NTFS    ") || has(54, "FAT") || has(82, "FAT");
        if (!has(510, "\u0055\u00aa") || fileSystem) {
            return Optional.empty();
        }
        Optional<End> furthest = Optional.empty();
        for (int i = 0; i < 4; i++) {
            int entry = MBR_ENTRIES + 16 * i;
            if ((disk.get(entry) & 0x7f) != 0) {
                // Not a partition table but the code of a boot sector.
                return Optional.empty();
            }
            int type = disk.get(entry + 4) & 0xff;
            long first = disk.getInt(entry + 8) & 0xffffffffL;
            long count = disk.getInt(entry + 12) & 0xffffffffL;
            if (type != 0 && type != PROTECTIVE && first > 0 && count > 0) {
                furthest =
                        further(furthest, end("partition " + (i + 1), first + count, SECTOR_BYTES));
            }
        }
        return furthest;
    }

    private static Optional<End> further(Optional<End> one, Optional<End> other) {
        return other.isEmpty()
                        || one.isPresent() && one.get().offsetBytes() >= other.get().offsetBytes()
                ? one
                : other;
    }
}
