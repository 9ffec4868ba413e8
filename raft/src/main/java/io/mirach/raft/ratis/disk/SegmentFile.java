package io.mirach.raft.ratis.disk;

import io.mirach.raft.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * One file of a Raft log, read whole and judged entry by entry.
 *
 * <p>An <em>open</em> segment may end in entries that were being written when the process or the
 * machine died. They had not been flushed, so this replica has acknowledged them to nobody. What of
 * such an entry did not reach the disk is <em>blank</em>: segments are filled with zeroes ahead of
 * their entries, or end there, and of a recycled one it is known what it had before ({@link
 * SectorSums}). A kill leaves an entry's beginning, a power cut any of its sectors. That tells it
 * from an entry that was whole once.
 */
final class SegmentFile {
    static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

    /** Where the first entry begins. */
    static final int HEADER_BYTES = HEADER.length;

    private static final Pattern CLOSED = Pattern.compile("log_(\\d{1,18})-(\\d{1,18})");
    private static final Pattern OPEN = Pattern.compile("log_inprogress_(\\d{1,18})");
    // Ratis closes a segment at 8 MiB; an entry may go over it.
    private static final long MAX_BYTES = 64L << 20;
    private static final int SECTOR_BYTES = SectorSums.SECTOR_BYTES;
    private static final byte[] ZEROES = new byte[SECTOR_BYTES];
    // Once Ratis has read an entry of over 1 MiB, it reads 2 MiB of zeroes at once and loses its
    // place ("Resetting to invalid mark"). So many are there if it died about to write such an
    // entry.
    private static final int MAX_ZERO_BYTES = 1 << 20;
    // No entry's length, term, index and the length of its content take more.
    private static final int MAX_ENTRY_HEADER_BYTES = 40;

    private final Path path;
    private final long start;
    private final long namedEnd; // -1 while the segment is open.
    private long end; // The last good entry.
    private long lastTerm;
    private long goodBytes;
    private long logBytes;
    private boolean hasSums;
    private SectorSums before; // Null: zeroes.
    private boolean torn;

    private SegmentFile(Path path, long start, long namedEnd) {
        this.path = path;
        this.start = start;
        this.namedEnd = namedEnd;
        this.end = start - 1;
    }

    /** The segment that a file's name speaks of; null if it is none. */
    static SegmentFile named(Path path) {
        String name = path.getFileName().toString();
        Matcher closed = CLOSED.matcher(name);
        if (closed.matches()) {
            return new SegmentFile(
                    path, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2)));
        }
        Matcher open = OPEN.matcher(name);
        return open.matches() ? new SegmentFile(path, Long.parseLong(open.group(1)), -1) : null;
    }

    Path path() {
        return path;
    }

    long start() {
        return start;
    }

    boolean isOpen() {
        return namedEnd < 0;
    }

    /** The index of the last good entry; before {@link #start} if there is none. */
    long end() {
        return end;
    }

    boolean isEmpty() {
        return end < start;
    }

    long lastTerm() {
        return lastTerm;
    }

    /** Whether entries behind the last good one never were whole. */
    boolean isTorn() {
        return torn;
    }

    /**
     * Whether more stands behind the last good entry than Ratis reads over: many zeroes, or
     * anything else.
     */
    boolean hasTail() {
        return isOpen() && !torn && (hasSums || logBytes - goodBytes > MAX_ZERO_BYTES);
    }

    /** Whether a closed segment's entries end before its name says, cleanly. */
    boolean endsEarly() {
        return !isOpen() && end < namedEnd;
    }

    /** Where the last good entry ends. */
    long goodBytes() {
        return goodBytes;
    }

    /** What its last entry makes of its name. */
    Path closedPath() {
        return path.resolveSibling("log_" + start + "-" + end);
    }

    /**
     * Reads and judges all entries.
     *
     * @param buffer at least as large as the file
     * @param termBefore of the entry before this segment's first
     * @throws DamagedException if there is anything but good entries, and torn ones at the end of
     *     an open segment
     */
    void verify(byte[] buffer, long termBefore) throws IOException, DamagedException {
        int limit = findLog(buffer, read(buffer));
        lastTerm = termBefore;
        if (!verifyHeader(buffer, limit)) {
            return;
        }
        int at = HEADER.length;
        goodBytes = at;
        // Behind its last index a closed segment may hold what a new leader had cut off; Ratis
        // does not look there either.
        while (isOpen() || end < namedEnd) {
            if (isOpen() ? isBlank(buffer, at, limit) : at == limit) {
                return;
            }
            EntryFrame frame = EntryFrame.at(buffer, at, limit);
            // What a recycled segment had before may look like an entry.
            if (!frame.intact() || isOpen() && isBlank(buffer, at, endOfSector(at))) {
                judgeBadEntry(buffer, at, limit, frame);
                return;
            }
            follows(frame, at);
            end = frame.index();
            lastTerm = frame.term();
            at = (int) frame.end();
            goodBytes = at;
        }
    }

    /** Takes note of the file's sums, and returns where its entries end at the latest. */
    private int findLog(byte[] buffer, int fileBytes) {
        hasSums = fileBytes == SectorSums.FILE_BYTES;
        logBytes = fileBytes;
        if (isOpen() && hasSums) {
            before = SectorSums.before(buffer);
            logBytes = RecycledSegments.SEGMENT_BYTES;
        }
        return (int) logBytes;
    }

    /** Whether its name says so. */
    boolean endsBefore(long index) {
        return !isOpen() && namedEnd < index;
    }

    /**
     * The entries that a damaged file still has, in order. It skips a damaged entry only if that
     * one's header says where it ends. A search for the next one could take guest data for an
     * entry.
     */
    List<LogEntryProto> intactEntries() throws IOException {
        byte[] bytes = StoredFile.readAroundDamage(path, (int) MAX_BYTES);
        int limit = findLog(bytes, bytes.length);
        List<LogEntryProto> entries = new ArrayList<>();
        int at = HEADER_BYTES;
        for (long index = start; !endsBefore(index); index++) {
            EntryFrame frame = EntryFrame.at(bytes, at, limit);
            if (frame.index() != index
                    || frame.end() > limit
                    || isBlank(bytes, at, endOfSector(at))) {
                break;
            }
            if (frame.intact()) {
                entries.add(frame.entry(bytes, at));
            }
            at = (int) frame.end();
        }
        return entries;
    }

    /** Writes the entries behind an index over themselves; durable when the call returns. */
    void writeAgain(long index) throws IOException, DamagedException {
        // Read anew, and judged again: memory may have been short, and the disk have less.
        byte[] bytes = new byte[size()];
        SegmentFile now = new SegmentFile(path, start, namedEnd);
        now.verify(bytes, 0);
        if (now.end != end || now.goodBytes != goodBytes) {
            throw new DamagedException(path.getFileName() + " reads differently each time");
        }
        int at = HEADER_BYTES;
        while (at < goodBytes) {
            EntryFrame frame = EntryFrame.at(bytes, at, bytes.length);
            if (frame.index() > index) {
                break;
            }
            at = (int) frame.end();
        }
        DurableFiles.overwrite(path, at, ByteBuffer.wrap(bytes, at, (int) goodBytes - at));
    }

    private void follows(EntryFrame frame, int at) throws DamagedException {
        if (frame.index() != end + 1 || frame.term() < lastTerm) {
            throw new DamagedException(
                    String.format(
                            "%s has entry %d of term %d at byte %d, where entry %d of at least"
                                    + " term %d should be",
                            path.getFileName(),
                            frame.index(),
                            frame.term(),
                            at,
                            end + 1,
                            lastTerm));
        }
    }

    private int read(byte[] buffer) throws IOException, DamagedException {
        try (InputStream in = Files.newInputStream(path)) {
            return in.readNBytes(buffer, 0, buffer.length);
        } catch (IOException e) {
            if (!StoredFile.isDamage(e)) {
                throw e;
            }
            // A sector that cannot be read any more is damage like any other; what else is on this
            // disk may be well.
            throw new DamagedException(path.getFileName() + " cannot be read: " + e);
        }
    }

    /**
     * @return false if the file never had a whole header, so that nothing in it was synced
     */
    private boolean verifyHeader(byte[] buffer, int limit) throws DamagedException {
        int matching = 0;
        while (matching < Math.min(limit, HEADER.length) && buffer[matching] == HEADER[matching]) {
            matching++;
        }
        if (matching == HEADER.length) {
            return true;
        }
        if (isOpen() && isBlank(buffer, matching, limit)) {
            return false;
        }
        // Releases up to level 4 synced a recycled segment's header only with its first entries.
        if (before != null && before.isSame(buffer, 0)) {
            torn = true;
            return false;
        }
        throw new DamagedException(path.getFileName() + " does not begin as a log segment does");
    }

    private void judgeBadEntry(byte[] buffer, int at, int limit, EntryFrame frame)
            throws DamagedException {
        if (!isOpen() || !isTorn(buffer, at, limit, frame)) {
            throw new DamagedException(
                    String.format(
                            "entry %d, at byte %d of %s, is damaged",
                            end + 1, at, path.getFileName()));
        }
        torn = true;
    }

    private boolean isTorn(byte[] buffer, int at, int limit, EntryFrame frame) {
        if (hasSums && before == null) {
            return false; // It had only zeroes, or nobody knows what.
        }
        // Nothing of its first sector, or no more than a part of its header.
        if (isBlank(buffer, at, endOfSector(at))
                || isBlank(buffer, at + MAX_ENTRY_HEADER_BYTES, limit)) {
            return true;
        }
        int second = endOfSector(at);
        if (second < at + MAX_ENTRY_HEADER_BYTES
                && isBlank(buffer, second, second + SECTOR_BYTES)) {
            return true;
        }
        if (frame.index() != end + 1 || frame.term() < lastTerm) {
            return false; // The header is no entry's that could stand here.
        }
        if (frame.end() > limit) {
            return true;
        }
        int frameEnd = (int) frame.end();
        if (isBlank(buffer, frameEnd - 1, limit)) {
            return true;
        }
        for (int from = at; from < frameEnd; from = endOfSector(from)) {
            if (isBlank(buffer, from, Math.min(endOfSector(from), frameEnd))) {
                return true;
            }
        }
        return false;
    }

    private static int endOfSector(int at) {
        return (at / SECTOR_BYTES + 1) * SECTOR_BYTES;
    }

    /** Whether nothing has been written here yet; what is beyond the file counts as such. */
    private boolean isBlank(byte[] buffer, int from, int to) {
        int end = (int) Math.min(to, logBytes);
        for (int at = from; at < end; at = endOfSector(at)) {
            if (!isZero(buffer, at, Math.min(endOfSector(at), end))
                    && (before == null || !before.isSame(buffer, at / SECTOR_BYTES))) {
                return false;
            }
        }
        return true;
    }

    /** Within one sector. */
    private static boolean isZero(byte[] buffer, int from, int to) {
        return Arrays.equals(buffer, from, to, ZEROES, 0, to - from);
    }

    /** The size of the file. */
    int size() throws IOException, DamagedException {
        try {
            long bytes = Files.size(path);
            if (bytes > MAX_BYTES) {
                throw new DamagedException(
                        path.getFileName() + " has " + bytes + " bytes, more than a segment can");
            }
            return (int) bytes;
        } catch (IOException e) {
            if (!StoredFile.isDamage(e)) {
                throw e;
            }
            throw new DamagedException(path.getFileName() + " cannot be read: " + e);
        }
    }
}
