package io.mirach.server.store.segment;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.rocksdb.Snapshot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells {@link LiveBlocks} what commits do not: all places after a start, and the places that went
 * with a deleted layer. Both are read from snapshots, a page at a time, so neither commits nor the
 * disk's cleaning wait for a large scan. On the reclaimer's thread, unless a method says otherwise.
 */
public final class SegmentCounts {
    /** The records of up to 8 GiB of blocks. The simulation's groups are too small for that. */
    static final int RECORDS_PER_PAGE = Integer.getInteger("mirach.recordsPerPage", 64 << 10);

    private static final Logger LOG = LoggerFactory.getLogger(SegmentCounts.class);

    /** Stripes whose places are still to be added or subtracted. */
    private final class Scan {
        // It reads no block, so it holds no segment.
        final Snapshot snapshot = family.hold(() -> segment -> false);
        // Deleted since the snapshot; their numbers may be in use again. Under SegmentCounts.this.
        final Set<Long> gone = new HashSet<>();
        final SegmentTally found = new SegmentTally();
        final int sign;
        final byte[] end;
        byte[] next;

        Scan(int sign, byte[] from, byte[] end) {
            this.sign = sign;
            this.next = from;
            this.end = end;
        }
    }

    private final ColumnFamily family;
    private final LiveBlocks liveBlocks;
    private final Queue<Scan> scans = new ConcurrentLinkedQueue<>();
    // By layer. Confined to who holds the batch.
    private final Map<Long, Scan> uncommitted = new HashMap<>();
    private long recordsRead;
    private OptionalLong unlisted = OptionalLong.of(0);
    private final AtomicBoolean placesDeleted = new AtomicBoolean();

    SegmentCounts(ColumnFamily family, LiveBlocks liveBlocks) {
        this.family = family;
        this.liveBlocks = liveBlocks;
    }

    /** The batch under way deletes a layer. This and the next two are for who holds the batch. */
    void deleting(long layer) {
        uncommitted.computeIfAbsent(
                layer,
                id -> new Scan(-1, ChunkKeys.loggedStripe(id, 0), ChunkKeys.loggedStripe(id, -1L)));
    }

    void written() {
        if (!liveBlocks.isDoubted()) {
            scans.addAll(uncommitted.values());
            uncommitted.clear();
        } else if (!uncommitted.isEmpty()) {
            // The count that is still to come will not see these layers.
            placesDeleted.set(true);
        }
    }

    void end() {
        uncommitted.values().forEach(scan -> family.release(scan.snapshot));
        uncommitted.clear();
    }

    /** Makes all files known, also those in which no block lies. */
    void list(SegmentFiles files) {
        try {
            files.segments(family.name()).stream()
                    .sorted()
                    .forEach(each -> liveBlocks.add(each, 0));
        } catch (IOException e) {
            LOG.warn("The segments of {} cannot be listed", family.name(), e);
        }
    }

    /** Makes more segments known of which a crash may have left only the runs. */
    void listMore(SegmentContents contents, int seeks) {
        for (int i = 0; i < seeks && unlisted.isPresent(); i++) {
            OptionalLong known = contents.firstFrom(unlisted.getAsLong());
            known.ifPresent(segment -> liveBlocks.add(segment, 0));
            unlisted = known.isPresent() ? OptionalLong.of(known.getAsLong() + 1) : known;
        }
    }

    /** Begins to count all places. To be called between two batches. */
    void beginCount() {
        dropScans();
        scans.add(
                new Scan(
                        1,
                        ChunkKeys.first(ChunkKeys.LOGGED_STRIPE),
                        ChunkKeys.first(ChunkKeys.LOGGED_RUN)));
        liveBlocks.reset();
    }

    private void dropScans() {
        for (Scan scan = scans.poll(); scan != null; scan = scans.poll()) {
            family.release(scan.snapshot);
        }
    }

    /** Whether the count of all places is under way. For any thread. */
    boolean isCounting() {
        Scan first = scans.peek();
        return first != null && first.sign > 0;
    }

    /** Whether no count is too low. For any thread. */
    boolean isCounted() {
        return !liveBlocks.isDoubted() && !isCounting();
    }

    /** Whether the counts can be used, and no block lies in a segment by them. */
    boolean isEmpty(long segment) {
        return isCounted() && liveBlocks.count(segment) == 0;
    }

    /** Whether {@link #advance} has work. For any thread. */
    public boolean isBehind() {
        return !scans.isEmpty();
    }

    /** Whether layers that were deleted since the last call may have had places. */
    public boolean werePlacesDeleted() {
        advance(1);
        return placesDeleted.getAndSet(false) || isBehind();
    }

    /** Continues the scans, and returns how many records it has read. */
    long advance(int maxRecords) {
        recordsRead = 0;
        try {
            while (isBehind() && recordsRead < maxRecords) {
                readPage(scans.element(), maxRecords - recordsRead);
            }
        } catch (RuntimeException e) {
            liveBlocks.doubt();
            dropScans();
            throw e;
        }
        return recordsRead;
    }

    private void readPage(Scan scan, long maxRecords) {
        LoggedStripe.RunVisitor tally = scan.found::add;
        Optional<byte[]> next =
                RecordScan.page(
                        family,
                        scan.snapshot,
                        scan.next,
                        scan.end,
                        maxRecords,
                        at -> {
                            recordsRead++;
                            LoggedStripe.forEachRun(at.value(), tally);
                        });
        if (scan.sign < 0 && !scan.found.isEmpty()) {
            placesDeleted.set(true);
        }
        if (next.isPresent()) {
            scan.next = next.get();
        } else {
            scan.found.forEach((segment, blocks) -> add(scan, segment, blocks));
            family.release(scans.remove().snapshot);
        }
    }

    private synchronized void add(Scan scan, long segment, int blocks) {
        if (!scan.gone.contains(segment)) {
            liveBlocks.add(segment, scan.sign * blocks);
        }
    }

    /** The segment is no more. For any thread. */
    synchronized void forget(long segment) {
        scans.forEach(scan -> scan.gone.add(segment));
        liveBlocks.forget(segment);
    }
}
