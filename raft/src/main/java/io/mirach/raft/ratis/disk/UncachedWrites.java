package io.mirach.raft.ratis.disk;

import com.sun.nio.file.ExtendedOpenOption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a follower write its log past the page cache. Only leaders answer reads, so a follower's
 * pages would cost a copy each, and push out those that are read. The checksums of what was written
 * stay in memory until it is applied: to read it back would now wait for the disk. Thread-safe.
 */
public final class UncachedWrites implements AutoCloseable {
    /** Such a write's address, position and length are multiples of this. */
    public static final int PAGE_BYTES = 4096;

    private static final Logger LOG = LoggerFactory.getLogger(UncachedWrites.class);
    // By the log's directory: Ratis tells a segment's writer nothing but the file.
    private static final Map<Path, UncachedWrites> LOGS = new ConcurrentHashMap<>();
    // Nobody looks at what is read into it.
    private static final ByteBuffer PROBE =
            ByteBuffer.allocateDirect(2 * PAGE_BYTES).alignedSlice(PAGE_BYTES).limit(PAGE_BYTES);

    private final Path directory;
    private final BooleanSupplier leads;
    private final LongSupplier appliedIndex;
    // By the index of a segment's first entry.
    private final NavigableMap<Long, SectorSums> written = new ConcurrentSkipListMap<>();

    private UncachedWrites(Path directory, BooleanSupplier leads, LongSupplier appliedIndex) {
        this.directory = directory;
        this.leads = leads;
        this.appliedIndex = appliedIndex;
    }

    /**
     * Allows them in one log, until the result is closed. The log's own thread asks the suppliers,
     * which must not block.
     */
    public static UncachedWrites allow(
            Path directory, BooleanSupplier leads, LongSupplier appliedIndex) {
        UncachedWrites log = new UncachedWrites(directory, leads, appliedIndex);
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
        if (leads.getAsBoolean()) {
            return Optional.empty();
        }
        written.put(number, sums);
        return openDirect(segment);
    }

    private static Optional<FileChannel> openDirect(Path segment) throws IOException {
        FileChannel direct = null;
        try {
            direct =
                    FileChannel.open(
                            segment,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE,
                            ExtendedOpenOption.DIRECT);
            // Fails where blocks are larger than a page. A write that failed would end the process.
            direct.read(PROBE.duplicate(), 0);
            return Optional.of(direct);
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("{} is written through the page cache: {}", segment, e.toString());
            if (direct != null) {
                direct.close();
            }
            return Optional.empty();
        }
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
