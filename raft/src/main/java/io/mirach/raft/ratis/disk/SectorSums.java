package io.mirach.raft.ratis.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A checksum of each sector of a segment file, which it gets when it is closed. When the file is
 * recycled they tell the sectors that nothing was written to since, as zeroes do in a new file.
 *
 * <p>Behind {@link RecycledSegments#SEGMENT_BYTES} of log the file has room for two such tables:
 * what it had when it was recycled is still to be known while what it has now is written. A table
 * is the checksums as big-endian integers, and a page that begins with a mark, the number of the
 * use, whether the file was recycled since, and the checksum of all that. Not thread-safe, but for
 * {@link #isAppendedAt}.
 */
public final class SectorSums {
    static final int SECTOR_BYTES = 512;
    private static final int PAGE_BYTES = 4096;
    private static final int PAGE_SECTORS = PAGE_BYTES / SECTOR_BYTES;
    private static final byte[] MARK = "SecSums1".getBytes(StandardCharsets.US_ASCII);
    private static final int SECTORS = RecycledSegments.SEGMENT_BYTES / SECTOR_BYTES;
    private static final int SUMS_BYTES = SECTORS * Integer.BYTES;
    private static final int USE_AT = SUMS_BYTES + MARK.length;
    private static final int RECYCLED_AT = USE_AT + Integer.BYTES;
    private static final int CHECKSUM_AT = RECYCLED_AT + Integer.BYTES;
    private static final int TABLE_BYTES = SUMS_BYTES + PAGE_BYTES;
    private static final int TABLES = 2;

    /** How long a file with checksums is. No other is as long. */
    static final int FILE_BYTES = RecycledSegments.SEGMENT_BYTES + TABLES * TABLE_BYTES;

    private final ByteBuffer table;
    private final CRC32C crc = new CRC32C();
    // How much is written, and what the last sector has of it if it is not full.
    private int fullSectors;
    private final ByteBuffer last = ByteBuffer.allocate(SECTOR_BYTES);

    private SectorSums(ByteBuffer table) {
        this.table = table;
    }

    /** Those of a new file. */
    public static SectorSums ofZeroes() {
        SectorSums zeroes = new SectorSums(ByteBuffer.allocate(TABLE_BYTES));
        zeroes.table.put(SUMS_BYTES, MARK);
        zeroes.fill(0, SECTORS, zeroes.sum(new byte[SECTOR_BYTES], 0));
        return zeroes;
    }

    /**
     * Those of a file that was recycled and not written to since; null if there are none, or they
     * are damaged.
     */
    public static SectorSums read(FileChannel file) throws IOException {
        return before(tables(file), 0);
    }

    /** Finds in a whole file what it had when it was recycled; null if it was not. */
    static SectorSums before(byte[] file) {
        return before(file, RecycledSegments.SEGMENT_BYTES);
    }

    private static SectorSums before(byte[] bytes, int from) {
        return newest(bytes, from, SectorSums::isOfRecycled);
    }

    /**
     * Makes a file ready for its next use: its first page becomes that of an empty segment. So the
     * header costs the log no sync. The caller syncs the file.
     *
     * @return false if it was not closed in order, and so cannot be used
     */
    static boolean recycle(FileChannel file) throws IOException {
        SectorSums now = newest(tables(file), 0, sums -> true);
        if (now == null || now.isOfRecycled()) {
            return false;
        }
        ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES).put(0, SegmentFile.HEADER);
        while (page.hasRemaining()) {
            file.write(page, page.position());
        }
        now.fill(0, 1, now.sum(page.array(), 0));
        now.fill(1, PAGE_SECTORS, now.sum(new byte[SECTOR_BYTES], 0));
        now.table.putInt(RECYCLED_AT, 1);
        now.writeTable(file);
        return true;
    }

    /** Both, or nothing at all. */
    private static byte[] tables(FileChannel file) throws IOException {
        ByteBuffer tables = ByteBuffer.allocate(TABLES * TABLE_BYTES);
        if (file.size() == FILE_BYTES) {
            int bytes = 0;
            while (tables.hasRemaining() && bytes >= 0) {
                bytes = file.read(tables, RecycledSegments.SEGMENT_BYTES + tables.position());
            }
        }
        return tables.array();
    }

    private static SectorSums newest(byte[] bytes, int from, Predicate<SectorSums> which) {
        return Stream.of(from, from + TABLE_BYTES)
                .map(at -> new SectorSums(ByteBuffer.wrap(bytes, at, TABLE_BYTES).slice()))
                .filter(each -> each.isWhole() && which.test(each))
                .max((one, other) -> Integer.compare(one.use(), other.use()))
                .orElse(null);
    }

    private boolean isOfRecycled() {
        return table.getInt(RECYCLED_AT) != 0;
    }

    private int use() {
        return table.getInt(USE_AT);
    }

    private boolean isWhole() {
        return table.slice(SUMS_BYTES, MARK.length).equals(ByteBuffer.wrap(MARK))
                && table.getInt(CHECKSUM_AT) == checksum();
    }

    private int checksum() {
        crc.reset();
        crc.update(table.slice(0, CHECKSUM_AT));
        return (int) crc.getValue();
    }

    /** Whether a sector of {@code file} is as it was when these were taken. */
    boolean isSame(byte[] file, int sector) {
        return table.getInt(sector * Integer.BYTES) == sum(file, sector * SECTOR_BYTES);
    }

    private int sum(byte[] bytes, int from) {
        crc.reset();
        crc.update(bytes, from, SECTOR_BYTES);
        return (int) crc.getValue();
    }

    private void fill(int fromSector, int toSector, int sum) {
        for (int sector = fromSector; sector < toSector; sector++) {
            table.putInt(sector * Integer.BYTES, sum);
        }
    }

    private void add(int sum) {
        table.putInt(fullSectors * Integer.BYTES, sum);
        fullSectors++;
    }

    /** Takes note of what is written, from the beginning of the file on, without a gap. */
    public void append(ByteBuffer content) {
        ByteBuffer rest = content.duplicate();
        int end = rest.limit();
        while (rest.hasRemaining()) {
            rest.limit(Math.min(end, rest.position() + last.remaining()));
            if (rest.remaining() == SECTOR_BYTES) {
                crc.reset();
                crc.update(rest);
                add((int) crc.getValue());
            } else {
                last.put(rest);
                if (!last.hasRemaining()) {
                    add(sum(last.clear().array(), 0));
                }
            }
            rest.limit(end);
        }
    }

    /**
     * Whether {@code data} was appended at that offset, going by the sectors that it fills. Any
     * thread may ask that has seen the data synced.
     */
    boolean isAppendedAt(long offsetBytes, ByteBuffer data) {
        long first = (offsetBytes + SECTOR_BYTES - 1) / SECTOR_BYTES;
        long end = (offsetBytes + data.remaining()) / SECTOR_BYTES;
        // A block fills so many wherever it begins.
        if (offsetBytes < 0 || end - first < PAGE_SECTORS - 1 || end > fullSectors) {
            return false;
        }
        CRC32C check = new CRC32C();
        // CRC32C would copy each sector of a read-only buffer into an array of its own.
        byte[] bytes = new byte[SECTOR_BYTES];
        // Sectors that are all alike would match at other offsets too.
        int differing = 0;
        int previous = table.getInt((int) first * Integer.BYTES);
        for (int sector = (int) first; sector < end && differing < PAGE_SECTORS; sector++) {
            int from = data.position() + sector * SECTOR_BYTES - (int) offsetBytes;
            check.reset();
            data.get(from, bytes);
            check.update(bytes);
            int sum = (int) check.getValue();
            if (sum != table.getInt(sector * Integer.BYTES)) {
                return false;
            }
            differing += sum == previous ? 0 : 1;
            previous = sum;
        }
        return differing > 0;
    }

    /**
     * Writes them into the file that they are of, where zeroes follow on what was appended until
     * the page ends.
     */
    public void write(FileChannel file) throws IOException {
        if (last.position() > 0) {
            Arrays.fill(last.array(), last.position(), SECTOR_BYTES, (byte) 0);
            add(sum(last.clear().array(), 0));
        }
        int endOfPage = (fullSectors + PAGE_SECTORS - 1) / PAGE_SECTORS * PAGE_SECTORS;
        fill(fullSectors, endOfPage, sum(new byte[SECTOR_BYTES], 0));
        table.putInt(USE_AT, use() + 1);
        table.putInt(RECYCLED_AT, 0);
        writeTable(file);
    }

    private void writeTable(FileChannel file) throws IOException {
        table.putInt(CHECKSUM_AT, checksum());
        int start = RecycledSegments.SEGMENT_BYTES + use() % TABLES * TABLE_BYTES;
        ByteBuffer all = table.duplicate().clear();
        while (all.hasRemaining()) {
            file.write(all, start + all.position());
        }
    }
}
