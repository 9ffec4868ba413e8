package org.apache.ratis.server.raftlog.segmented;

import io.mirach.raft.ratis.disk.EntryCache;
import io.mirach.raft.ratis.disk.StoredEntry;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.Preconditions;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/**
 * Knows where the entries of one segment file lie. Stands before Ratis's class of this name, which
 * keeps all of an open segment in memory, loads a whole file to read one entry, and takes 130 bytes
 * to know an entry. This one takes 4, and leaves the entries to the log's {@link EntryCache}.
 *
 * <p>The signatures are Ratis's. Thread-safe; it holds no lock while it reads.
 */
public final class LogSegment {
    private static final LogEntryBodyCase[] KINDS = LogEntryBodyCase.values();
    private static final int FIRST_ENTRIES = 64;

    /** Compares a segment with an index; 0 if it has that entry. */
    static final Comparator<Object> SEGMENT_TO_INDEX_COMPARATOR =
            (one, other) ->
                    one instanceof LogSegment segment
                            ? segment.compareWith((Long) other)
                            : -((LogSegment) other).compareWith((Long) one);

    /** All the same here: no entry has data that a state machine stores beside the log. */
    enum Op {
        CHECK_SEGMENT_FILE_FULL,
        WRITE_CACHE_WITH_STATE_MACHINE_CACHE,
        WRITE_CACHE_WITHOUT_STATE_MACHINE_CACHE
    }

    /** An entry's place in the file. */
    record LogRecord(TermIndex position, LogEntryBodyCase kind, long offsetBytes, int bytes) {
        TermIndex getTermIndex() {
            return position;
        }

        LogEntryHeader getLogEntryHeader() {
            return LogEntryHeader.valueOf(position, kind);
        }
    }

    private final RaftStorage storage;
    private final EntryCache cache;
    private final long startIndex;
    // All that the file has had or will get, in order: the log's thread renames it some time later.
    private final List<LogSegmentStartEnd> names = new CopyOnWriteArrayList<>();
    private volatile int nameLastFound;
    // Written under this.
    private volatile boolean open;
    private volatile @Nullable TermIndex last;
    // Guarded by this, as all below. Each term by its first index.
    private final NavigableMap<Long, Long> terms = new TreeMap<>();
    // For each entry: where it ends, times the number of kinds, plus its kind.
    private int[] ends = new int[FIRST_ENTRIES];

    private LogSegment(RaftStorage storage, LogSegmentStartEnd name) {
        this.storage = storage;
        this.cache = EntryCache.of(storage);
        this.startIndex = name.getStartIndex();
        this.open = name.isOpen();
        names.add(name);
    }

    static LogSegment newOpenSegment(
            RaftStorage storage,
            long start,
            SizeInBytes maxEntry,
            SegmentedRaftLogMetrics metrics) {
        return new LogSegment(storage, LogSegmentStartEnd.valueOf(start));
    }

    /** Reads a file at the start. One without entries is deleted, and the result is null. */
    static @Nullable LogSegment loadSegment(
            RaftStorage storage,
            File file,
            LogSegmentStartEnd name,
            SizeInBytes maxEntry,
            boolean keepEntries,
            @Nullable Consumer<LogEntryProto> reader,
            SegmentedRaftLogMetrics metrics)
            throws IOException {
        LogSegment segment = new LogSegment(storage, name);
        Consumer<LogEntryProto> note = segment::note;
        readSegmentFile(
                file,
                name,
                maxEntry,
                CorruptionPolicy.EXCEPTION,
                metrics,
                reader == null ? note : note.andThen(reader));
        if (!segment.hasEntries()) {
            FileUtils.deleteFile(file);
            return null;
        }
        if (!name.isOpen() && segment.getEndIndex() != name.getEndIndex()) {
            throw new IOException(file + " ends with entry " + segment.getEndIndex());
        }
        if (file.length() > segment.getTotalFileSize()) {
            FileUtils.truncateFile(file, segment.getTotalFileSize());
        }
        segment.shrink();
        return segment;
    }

    /** Returns the number of entries. Damage fails it under any policy. */
    public static int readSegmentFile(
            File file,
            LogSegmentStartEnd name,
            SizeInBytes maxEntry,
            CorruptionPolicy policy,
            SegmentedRaftLogMetrics metrics,
            Consumer<LogEntryProto> reader)
            throws IOException {
        int count = 0;
        try (var in = new SegmentedRaftLogInputStream(file, name, maxEntry, metrics)) {
            for (LogEntryProto entry = in.nextEntry(); entry != null; entry = in.nextEntry()) {
                Preconditions.assertSame(name.getStartIndex() + count, entry.getIndex(), "index");
                reader.accept(entry);
                count++;
            }
        }
        return count;
    }

    /** In the file, with length and checksum. */
    static long getEntrySize(LogEntryProto entry, Op op) {
        int bytes = entry.getSerializedSize();
        return (long) CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes + Integer.BYTES;
    }

    // ---- Changes, under the log's lock ----

    void verifyEntryIndex(long index) {
        Preconditions.assertSame(getEndIndex() + 1, index, "the next index");
    }

    void appendToOpenSegment(LogEntryProto entry, Op op, boolean verifyIndex) {
        Preconditions.assertTrue(open, "the segment is closed");
        verifyEntryIndex(entry.getIndex());
        // First: who finds its place must not look for it in the file yet.
        cache.add(entry);
        note(entry);
    }

    private synchronized void note(LogEntryProto entry) {
        int count = numOfEntries();
        if (count == ends.length) {
            ends = Arrays.copyOf(ends, 2 * count);
        }
        long end = offsetBytes(count) + getEntrySize(entry, Op.CHECK_SEGMENT_FILE_FULL);
        ends[count] = Math.toIntExact(end * KINDS.length + entry.getLogEntryBodyCase().ordinal());
        if (last == null || last.getTerm() != entry.getTerm()) {
            terms.put(entry.getIndex(), entry.getTerm());
        }
        last = TermIndex.valueOf(entry);
    }

    synchronized void close() {
        open = false;
        if (hasEntries()) {
            names.add(name());
        }
        shrink();
    }

    private synchronized void shrink() {
        ends = Arrays.copyOf(ends, numOfEntries());
    }

    /** Drops this entry and all behind it, and closes the segment. */
    synchronized void truncate(long fromIndex) {
        Preconditions.assertTrue(containsIndex(fromIndex));
        cut(fromIndex);
        close();
    }

    synchronized void clear() {
        cut(startIndex);
    }

    private void cut(long fromIndex) {
        cache.cut(fromIndex, getEndIndex());
        terms.tailMap(fromIndex).clear();
        last = fromIndex == startIndex ? null : position(fromIndex - 1);
    }

    // ---- Entries ----

    synchronized @Nullable LogRecord getLogRecord(long index) {
        if (!containsIndex(index)) {
            return null;
        }
        int number = (int) (index - startIndex);
        return new LogRecord(
                position(index),
                KINDS[ends[number] % KINDS.length],
                offsetBytes(number),
                offsetBytes(number + 1) - offsetBytes(number));
    }

    private TermIndex position(long index) {
        return TermIndex.valueOf(terms.floorEntry(index).getValue(), index);
    }

    private int offsetBytes(int number) {
        return number == 0
                ? SegmentedRaftLogFormat.getHeaderLength()
                : ends[number - 1] / KINDS.length;
    }

    @Nullable LogEntryProto getEntryFromCache(TermIndex position) {
        return cache.get(position);
    }

    /**
     * Reads one entry from the file, and does not keep it. Null if it has left the log meanwhile,
     * as for a later reader: a failure would end the replica that was applying it.
     */
    @Nullable LogEntryProto loadCache(LogRecord place) throws RaftLogIOException {
        for (int name = nameLastFound; ; name++) {
            File file = names.get(name).getFile(storage);
            try {
                LogEntryProto entry =
                        StoredEntry.read(file, place.offsetBytes, place.bytes, place.position);
                nameLastFound = name;
                // A truncation leaves its entries in the file.
                return containsIndex(entry.getIndex()) ? entry : null;
            } catch (IOException e) {
                if (e instanceof FileNotFoundException && name < names.size() - 1) {
                    continue;
                }
                if (cache.hasLeftTheLog(place.position)) {
                    return null;
                }
                throw new RaftLogIOException("cannot read entry " + place.position, e);
            }
        }
    }

    // ---- Ratis finds nothing to evict ----

    boolean hasCache() {
        return false;
    }

    long getTotalCacheSize() {
        return 0;
    }

    void evictCache() {}

    // ---- Its extent ----

    boolean isOpen() {
        return open;
    }

    long getStartIndex() {
        return startIndex;
    }

    long getEndIndex() {
        TermIndex now = last;
        return now == null ? startIndex - 1 : now.getIndex();
    }

    @Nullable TermIndex getLastTermIndex() {
        return last;
    }

    int numOfEntries() {
        return (int) (getEndIndex() - startIndex + 1);
    }

    boolean hasEntries() {
        return last != null;
    }

    boolean containsIndex(long index) {
        return compareWith(index) == 0;
    }

    private int compareWith(long index) {
        if (getEndIndex() < index) {
            return -1;
        }
        return index < startIndex ? 1 : 0;
    }

    synchronized long getTotalFileSize() {
        return offsetBytes(numOfEntries());
    }

    private LogSegmentStartEnd name() {
        return LogSegmentStartEnd.valueOf(startIndex, getEndIndex(), open);
    }

    File getFile() {
        return name().getFile(storage);
    }

    @Override
    public String toString() {
        return open ? "log_inprogress_" + startIndex : "log_" + startIndex + "-" + getEndIndex();
    }
}
