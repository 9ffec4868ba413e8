package io.mirach.server.store.defrag;

import io.mirach.model.Block;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.IdleRewrites;
import io.mirach.server.store.segment.IdleRewrites.Work;
import io.mirach.server.store.segment.Mover;
import io.mirach.server.store.segment.PlacedBlock;
import io.mirach.server.store.space.FreeSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites one group's scattered extents once they have stopped changing. It only moves blocks; the
 * cleaner frees their old places. Confined to the reclaimer's thread.
 */
public final class Defragmenter implements IdleRewrites.Steps {
    private static final Logger LOG = LoggerFactory.getLogger(Defragmenter.class);
    // One segment.
    private static final int STEP_BLOCKS = 2 * Extent.BLOCKS;
    // With the records that a flush must write.
    private static final long STEP_BYTES = STEP_BLOCKS * (Block.BYTES + 512L);

    private record Scattered(Extent extent, List<PlacedBlock> blocks) {}

    private final ColumnFamily family;
    private final ChangedRegions changes;
    private final Mover mover;
    private final FreeSpace freeSpace;
    private final long quietNanos;
    // What is left of the region under way.
    private Optional<Extent.Range> rest = Optional.empty();

    /**
     * @param quiet how long an extent must be unchanged; zero turns defragmentation off
     */
    public Defragmenter(
            ColumnFamily family,
            ChangedRegions changes,
            Mover mover,
            FreeSpace freeSpace,
            Duration quiet) {
        this.family = family;
        this.changes = changes;
        this.mover = mover;
        this.freeSpace = freeSpace;
        this.quietNanos = TimeUnit.NANOSECONDS.convert(quiet);
    }

    @Override
    public Work step() {
        if (quietNanos == 0 || !hasSpace() || !hasRegion()) {
            return Work.NONE;
        }
        Step step = new Step();
        try {
            family.call("scan", step::find);
            step.rewrite();
        } catch (RuntimeException e) {
            // It is not retried until it changes: an unreadable record would fail every step.
            rest = Optional.empty();
            if (!family.isClosing()) {
                LOG.warn("A part of {} cannot be defragmented", family.name(), e);
                family.job("defragmentation").failed(e);
            }
        }
        return new Work(step.scannedBytes, step.movedBytes);
    }

    private boolean hasSpace() {
        return !freeSpace.isShort() && freeSpace.spareBytes() >= STEP_BYTES;
    }

    private boolean hasRegion() {
        rest = rest.or(() -> changes.takeQuiet(quietNanos));
        return rest.isPresent();
    }

    private final class Step {
        private final List<Scattered> found = new ArrayList<>();
        private int blockCount;
        private long scannedBytes;
        private long movedBytes;

        Step find(RocksDB db, ColumnFamilyHandle handle) throws RocksDBException {
            try (Slice end = new Slice(ChunkKeys.first(ChunkKeys.LOGGED_RUN));
                    ReadOptions options =
                            new ReadOptions().setFillCache(false).setIterateUpperBound(end);
                    RocksIterator records = db.newIterator(handle, options);
                    Slice endOfRuns = new Slice(ChunkKeys.first(ChunkKeys.OLD_LOGGED_RUN));
                    ReadOptions ofRuns = new ReadOptions(options).setIterateUpperBound(endOfRuns);
                    RocksIterator runs = db.newIterator(handle, ofRuns)) {
                ScatterScan scan = new ScatterScan(records, runs);
                while (blockCount < STEP_BLOCKS
                        && scannedBytes < STEP_BYTES
                        && hasRegion()
                        && advance(scan, rest.orElseThrow())) {
                    scannedBytes = scan.costBytes();
                }
            }
            return this;
        }

        /** Returns false if the next extent has to wait for a later step. */
        private boolean advance(ScatterScan scan, Extent.Range range) throws RocksDBException {
            Optional<Extent> next =
                    scan.seek(range.from()).filter(each -> each.compareTo(range.end()) < 0);
            if (next.isPresent() && !changes.contains(next.get())) {
                List<PlacedBlock> blocks = scan.scattered(next.get());
                if (blockCount + blocks.size() > STEP_BLOCKS || isHeld(blocks)) {
                    return false;
                }
                if (!blocks.isEmpty()) {
                    found.add(new Scattered(next.get(), blocks));
                    blockCount += blocks.size();
                }
            }
            rest = next.map(done -> new Extent.Range(done.plus(1), range.end()));
            return true;
        }

        /** The cleaner could not free what they leave behind. */
        private boolean isHeld(List<PlacedBlock> blocks) {
            return blocks.stream()
                    .anyMatch(each -> family.isHeld(each.place().segment(), Long.MAX_VALUE));
        }

        void rewrite() {
            if (!found.isEmpty() && !freeSpace.spend(STEP_BYTES, this::moveByKind)) {
                found.forEach(each -> changes.add(each.extent));
            }
        }

        /** Sealed layers and heads get different segments, as with the cleaner. */
        private void moveByKind() {
            found.stream()
                    .collect(
                            Collectors.partitioningBy(
                                    each -> mover.isSealed(each.blocks.get(0).layer())))
                    .values()
                    .forEach(this::move);
        }

        private void move(List<Scattered> extents) {
            var blocks = extents.stream().flatMap(each -> each.blocks.stream()).toList();
            if (!blocks.isEmpty()) {
                mover.move(List.of(blocks));
                movedBytes += (long) blocks.size() * Block.BYTES;
            }
        }
    }
}
