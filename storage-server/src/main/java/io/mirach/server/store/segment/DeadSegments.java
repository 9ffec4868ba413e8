package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.Survey.Candidate;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group's segments in which no block lies any more. Each is deleted once what replaced its
 * blocks is flushed, so that no crash brings them back, and once no export shows a state that still
 * had them. Thread-safe.
 */
@NullMarked
final class DeadSegments {
    private static final Logger LOG = LoggerFactory.getLogger(DeadSegments.class);
    private static final String JOB = "deletion of segments";
    // A pass may leave 16,384, and a checkpoint must not wait for all.
    private static final int DELETED_AT_ONCE = 256;

    /**
     * @param sequence of RocksDB's newest write by then
     * @param flushes that had begun by then
     */
    private record Death(long sequence, long flushes, int fileBlocks) {}

    private final ColumnFamily family;
    private final KeptSegments segments;
    private final SegmentContents contents;
    private final SegmentCounts counts;
    private final DiskCleaner disk;
    private final Map<Long, Death> deaths = new ConcurrentHashMap<>();
    private final AtomicLong begunFlushes = new AtomicLong();
    private final AtomicLong endedFlushes = new AtomicLong();

    DeadSegments(
            ColumnFamily family,
            KeptSegments segments,
            SegmentContents contents,
            SegmentCounts counts,
            DiskCleaner disk) {
        this.family = family;
        this.segments = segments;
        this.contents = contents;
        this.counts = counts;
        this.disk = disk;
    }

    void add(List<Candidate> emptied) {
        long sequence = family.sequence();
        long flushes = begunFlushes.get();
        for (Candidate each : emptied) {
            segments.setGoing(each.segment(), true);
            deaths.put(each.segment(), new Death(sequence, flushes, each.fileBlocks()));
        }
    }

    boolean isEmpty() {
        return deaths.isEmpty();
    }

    boolean has(long segment) {
        return deaths.containsKey(segment);
    }

    /** Whether it is dead, and an export may still read it. */
    boolean isHeld(long segment) {
        Death death = deaths.get(segment);
        return death != null && family.isHeld(segment, death.sequence);
    }

    /** Runs a flush, after which those may go that were dead before. Blocks. */
    <T> T flushing(Supplier<T> flush) {
        long number = begunFlushes.incrementAndGet();
        T result = flush.get();
        endedFlushes.accumulateAndGet(number, Math::max);
        return result;
    }

    /** Deletes some that may go. Blocks. Returns whether it did. */
    synchronized boolean deleteSome() {
        List<Long> unused =
                deaths.entrySet().stream()
                        .filter(each -> each.getValue().flushes < endedFlushes.get())
                        .map(Map.Entry::getKey)
                        .filter(segment -> !isHeld(segment))
                        .limit(DELETED_AT_ONCE)
                        .toList();
        if (unused.isEmpty()) {
            return false;
        }
        try {
            segments.delete(unused, !disk.freeSpace().isLow());
        } catch (IOException e) {
            LOG.warn("Segments {} of {} cannot be deleted yet", unused, family.name(), e);
            family.job(JOB).failed(e);
            return false;
        }
        family.job(JOB).succeeded();
        disk.freeSpace().measure();
        forget(unused);
        return true;
    }

    /** Their files are no more. */
    void forget(List<Long> gone) {
        contents.forget(gone);
        for (long segment : gone) {
            counts.forget(segment);
            Death death = deaths.remove(segment);
            if (death != null) {
                disk.totals().freedBytes().add((long) death.fileBlocks * Block.BYTES);
            }
            segments.setGoing(segment, false);
        }
    }
}
