package io.mirach.raft.ratis.disk;

import io.mirach.raft.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;

/**
 * Lets a replica write its log past the page cache. Its pages would cost a copy each, and the store
 * does not read them there. The checksums of what was written stay in memory until it is applied:
 * to read it back would now wait for the disk. Thread-safe.
 */
public final class UncachedWrites implements AutoCloseable {
    // By the log's directory: Ratis tells a segment's writer nothing but the file.
    private static final Map<Path, UncachedWrites> LOGS = new ConcurrentHashMap<>();

    private final Path directory;
    private final LongSupplier appliedIndex;
    // By the index of a segment's first entry.
    private final NavigableMap<Long, SectorSums> written = new ConcurrentSkipListMap<>();

    private UncachedWrites(Path directory, LongSupplier appliedIndex) {
        this.directory = directory;
        this.appliedIndex = appliedIndex;
    }

    /**
     * Allows them in one log, until the result is closed. The log's own thread asks the supplier,
     * which must not block.
     */
    public static UncachedWrites allow(Path directory, LongSupplier appliedIndex) {
        UncachedWrites log = new UncachedWrites(directory, appliedIndex);
        LOGS.put(directory, log);
        return log;
    }

    /**
     * To be called for each segment that begins.
     *
     * @param sums which will be told all that is written to it
     * @return where to write, for the caller to close; empty if the page cache is to be used
     */
    public static Optional<FileChannel> open(Path segment, SectorSums sums) throws IOException {
        UncachedWrites log = LOGS.get(segment.getParent());
        return log == null ? Optional.empty() : log.begin(segment, sums);
    }

    private Optional<FileChannel> begin(Path segment, SectorSums sums) throws IOException {
        long number = SegmentFile.named(segment).start();
        // After a cut of the log, numbers are used again.
        written.tailMap(number).clear();
        Long applying = written.floorKey(appliedIndex.getAsLong() + 1);
        if (applying != null) {
            written.headMap(applying).clear();
        }
        written.put(number, sums);
        return DurableFiles.openUncached(segment);
    }

    /** See {@link io.mirach.raft.LogSegment#isKnownToHave}. */
    static boolean wrote(NamedSegment segment, long offsetBytes, ByteBuffer data) {
        UncachedWrites log = LOGS.get(segment.directory());
        SectorSums sums = log == null ? null : log.written.get(segment.number());
        return sums != null && sums.isAppendedAt(offsetBytes, data);
    }

    /** Idempotent. */
    @Override
    public void close() {
        LOGS.remove(directory, this);
    }
}
