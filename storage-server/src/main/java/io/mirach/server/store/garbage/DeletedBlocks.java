package io.mirach.server.store.garbage;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.SegmentCleaner;
import io.mirach.server.store.segment.SegmentCounts;
import io.mirach.server.store.space.SpaceReclaimer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs a group's {@link GarbageCollection}, and has its half-empty segments freed after a deletion:
 * users expect that space back, even if the disk has enough. Thread-safe; the work is done in short
 * tasks on the reclaimer's thread.
 */
public final class DeletedBlocks implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);
    private static final long MUCH_MERGED_BYTES = 8 << 20;
    private static final double MUCH_MERGED_PART = 0.1;

    private final ColumnFamily family;
    private final SpaceReclaimer reclaimer;
    private final GarbageCollection garbage;
    private final SegmentCleaner segments;
    private final SegmentCounts counts;
    private final AtomicBoolean begun = new AtomicBoolean();
    private long mergedBytes; // Confined to who holds the batch.
    private boolean freeing; // Confined to the reclaimer's thread.

    public DeletedBlocks(
            ColumnFamily family,
            SpaceReclaimer reclaimer,
            GarbageCollection garbage,
            SegmentCleaner segments,
            SegmentCounts counts) {
        this.family = family;
        this.reclaimer = reclaimer;
        this.garbage = garbage;
        this.segments = segments;
        this.counts = counts;
    }

    /** Until this is called, nothing is reclaimed. */
    public void begin() {
        if (!begun.getAndSet(true)) {
            segments.begin(garbage::freeableBytes);
            submit(this::collect, Duration.ZERO);
        }
    }

    /** Has some segments of the log looked at, in the background. */
    public void cleanSegmentsSoon() {
        if (begun.get()) {
            segments.cleanSoon();
        }
    }

    /** A commit has replaced or deleted at most so many of RocksDB's values. */
    public void values(long count) {
        garbage.replaced(count);
    }

    /** A commit has deleted blocks because their layers are being merged. */
    public void byMerging(long count) {
        mergedBytes += count * Block.BYTES;
        if (mergedBytes >= MUCH_MERGED_BYTES
                && mergedBytes >= MUCH_MERGED_PART * (garbage.blobBytes() + segments.bytes())) {
            mergedBytes = 0;
            submit(
                    () -> {
                        garbage.muchDeleted();
                        beginFreeing();
                    },
                    Duration.ZERO);
        }
    }

    /** A commit has deleted whole layers. Empty ones cause no further work. */
    public void layers(List<LayerId> layers) {
        submit(
                () -> {
                    layers.forEach(garbage::deleted);
                    if (counts.werePlacesDeleted()) {
                        beginFreeing();
                    }
                },
                Duration.ZERO);
    }

    private void beginFreeing() {
        segments.cleanDiskForWriters();
        if (!freeing) {
            freeSegments();
        }
    }

    private void freeSegments() {
        freeing = false;
        if (segments.reclaimSome() || counts.isBehind()) {
            freeing = true;
            submit(this::freeSegments, family.rate().timeFor(SegmentCleaner.MOVED_BYTES_PER_ROUND));
        }
    }

    private void collect() {
        Duration pause = AFTER_FAILURE;
        try {
            // The snapshot of a count would keep deleted values alive.
            boolean worked = !counts.isBehind() && garbage.collectSome();
            if (worked) {
                segments.cleanDiskForWriters();
            }
            pause = worked ? Duration.ZERO : INTERVAL;
        } catch (RuntimeException e) {
            family.job("compaction of blob files").failed(e);
            throw e;
        } finally {
            submit(this::collect, pause);
        }
    }

    private void submit(Runnable task, Duration pause) {
        if (!begun.get() || family.isClosing()) {
            return;
        }
        reclaimer.submit(
                family.name(),
                () -> {
                    try {
                        task.run();
                    } catch (StoreException e) {
                        if (!family.isClosing()) {
                            throw e;
                        }
                    }
                },
                pause);
    }

    @Override
    public void close() {
        segments.close();
    }
}
