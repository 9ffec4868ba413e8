package io.mirach.server.store.garbage;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.segment.SegmentCleaner;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.Room;
import io.mirach.server.store.space.SpaceReclaimer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;

/**
 * Gives the space of a column family's deleted blocks back to the disk. RocksDB finds it by itself
 * with the compactions that further writes bring; here it is looked for at once when a layer was
 * deleted, when merging has deleted much, and while room is low. Thread-safe; only {@link #close}
 * and what runs on the reclaimer's thread block.
 */
public final class DeletedBlocks implements AutoCloseable {
    // A flush takes what was in memory, and a little for keys and RocksDB's own records.
    private static final long FLUSH_SLACK_BYTES = 4 << 20;
    private static final long TABLE_BYTES = 8 << 20;
    // What RocksDB compacts at once, at most.
    private static final long RANGE_COMPACTION_BYTES = 25 * TABLE_BYTES;
    // What merging must have deleted: compacting reads all keys of the layers.
    private static final long MUCH_MERGED_BYTES = 8 << 20;
    private static final double MUCH_MERGED_PART = 0.1;

    private final ColumnFamily family;
    private final SpaceReclaimer reclaimer;
    private final FreeSpace freeSpace;
    private final GarbageCollection garbage;
    private final SegmentCleaner segments;
    private final ReclaimPace pace = new ReclaimPace(Scheduler::nanoTime);
    private final AtomicBoolean begun = new AtomicBoolean();
    private final AtomicBoolean queued = new AtomicBoolean();
    private final AtomicLong merged = new AtomicLong();
    // Layers of which merging deleted blocks since the last look; each has a record too.
    private final Set<LayerId> mergedLayers = new HashSet<>();
    private final Runnable watcher = this::look;
    private Room lastRoom = Room.AMPLE; // Under this.
    // Both confined to the reclaimer's thread: layers of which garbage may be left, and whether a
    // task is queued that goes on moving blocks away from it.
    private final Set<LayerId> moving = new TreeSet<>();
    private boolean moveQueued;

    public DeletedBlocks(
            ColumnFamily family,
            SpaceReclaimer reclaimer,
            FreeSpace freeSpace,
            GarbageCollection garbage,
            SegmentCleaner segments) {
        this.family = family;
        this.reclaimer = reclaimer;
        this.freeSpace = freeSpace;
        this.garbage = garbage;
        this.segments = segments;
    }

    /** Until this is called, nothing is reclaimed, and the records of what is to be stay. */
    public void begin() {
        if (begun.getAndSet(true)) {
            return;
        }
        segments.begin(garbage::rewritableBytes);
        if (!recorded().isEmpty()) {
            reclaimSoon();
        }
        // In this order: no change is missed in between.
        freeSpace.watch(watcher);
        look();
    }

    /** Has some segments of the log looked at, in the background. */
    public void cleanSegmentsSoon() {
        if (begun.get()) {
            segments.cleanSoon();
        }
    }

    /** Blocks were deleted by a commit. */
    public void blocks(long count) {
        pace.deleted(count);
    }

    /** Blocks were deleted by a commit since their layers are being merged. */
    public void byMerging(long count, boolean ends) {
        long bytes = merged.addAndGet(count) * Block.BYTES;
        if (bytes >= MUCH_MERGED_BYTES
                && (ends || pace.isTime())
                && bytes >= MUCH_MERGED_PART * storedBytes()) {
            reclaimSoon();
        }
    }

    private long storedBytes() {
        return family.property("rocksdb.live-blob-file-size") + segments.bytes();
    }

    /** Whether merging has deleted nothing of this layer yet since the last look. */
    public boolean isNews(LayerId layer) {
        synchronized (mergedLayers) {
            return mergedLayers.add(layer);
        }
    }

    private synchronized void look() {
        Room before = lastRoom;
        lastRoom = freeSpace.room();
        if (lastRoom != before) {
            // A group that nobody writes to has no checkpoints that would see to it.
            submit(garbage::adjust, Duration.ZERO);
        }
        if (lastRoom == Room.LOW || before == Room.LOW) {
            lookForSpace();
        }
    }

    private void lookForSpace() {
        try {
            if (pace.isTime() && (pace.muchWasDeleted() || garbage.mayRewrite()) && mayFlush()) {
                reclaimSoon();
            }
        } catch (StoreException e) {
            if (!family.isClosing()) {
                throw e;
            }
        }
    }

    /** A flush that finds no room ends the process, so none is made for this alone. */
    private boolean mayFlush() {
        long unflushedBytes = family.property("rocksdb.cur-size-all-mem-tables");
        return freeSpace.usableBytes() > unflushedBytes + FLUSH_SLACK_BYTES;
    }

    /**
     * Frees the space of deleted and merged layers, and of discarded blocks if it is wanted, in the
     * background.
     */
    public void reclaimSoon() {
        if (begun.get() && queued.compareAndSet(false, true)) {
            submit(this::reclaim, Duration.ZERO);
        }
    }

    private void submit(Runnable task, Duration pause) {
        reclaimer.submit(
                family.name(),
                () -> {
                    try {
                        task.run();
                    } catch (StoreException e) {
                        if (!family.isClosing()) {
                            throw e;
                        }
                        // The records stay: it goes on after the next start.
                    }
                },
                pause);
    }

    private void reclaim() {
        queued.set(false);
        if (family.isClosing()) {
            return;
        }
        boolean deleted = pace.begin();
        boolean done = false;
        try {
            done = reclaimDeleted(deleted);
        } finally {
            pace.end(done);
        }
    }

    /** Returns false if there is no room for it. */
    private boolean reclaimDeleted(boolean blocksToo) {
        // Segments hold nearly all blocks, and no compaction frees any of them.
        segments.cleanDiskForWriters();
        if (!mayFlush()) {
            return false;
        }
        merged.set(0);
        Set<LayerId> layers = new TreeSet<>();
        synchronized (mergedLayers) {
            layers.addAll(mergedLayers);
            mergedLayers.clear();
        }
        // First the deletion must be durable: were files removed before, a replay after a crash
        // would meet extent records without their blocks.
        family.flush();
        layers.addAll(recorded());
        // A compaction only finds garbage in blob files.
        if (family.property("rocksdb.live-blob-file-size") > 0
                && !(blocksToo && freeSpace.isLow() && compactAll())
                && !compact(List.copyOf(layers))) {
            return false;
        }
        moving.addAll(layers);
        moveSome();
        return true;
    }

    /** Finds discarded blocks in blob files. Returns false without space. */
    private boolean compactAll() {
        return freeSpace.spend(tableBytes(), family::compactAll);
    }

    /**
     * Each compaction rewrites at least one table, so many layers in few tables share one. Returns
     * false without space.
     */
    private boolean compact(List<LayerId> ascending) {
        int together = tableBytes() <= ascending.size() * TABLE_BYTES ? ascending.size() : 1;
        for (int first = 0; first < ascending.size(); first += together) {
            segments.cleanDiskForWriters();
            byte[] from = ChunkKeys.block(ascending.get(first).value(), 0);
            byte[] to = ChunkKeys.block(ascending.get(first + together - 1).value(), -1L);
            long bytes = Math.min(tableBytes(), RANGE_COMPACTION_BYTES);
            if (!freeSpace.spend(bytes, () -> family.compact(from, to))) {
                return false;
            }
        }
        return true;
    }

    /** A compaction writes its tables before it deletes the old ones. */
    private long tableBytes() {
        return family.property("rocksdb.live-sst-files-size");
    }

    /**
     * Moves some blocks away from garbage, or from segments of the log, and has the rest done after
     * what other groups of the data dir wait for.
     */
    private void moveSome() {
        segments.cleanDiskForWriters();
        boolean cleans = segments.reclaimSome();
        boolean rewrites = garbage.rewriteSome();
        if (family.isClosing()) {
            return;
        }
        if (!rewrites && !cleans) {
            forget(moving);
            moving.clear();
        } else if (!moveQueued) {
            moveQueued = true;
            submit(
                    () -> {
                        moveQueued = false;
                        moveSome();
                    },
                    family.rate().timeFor(SegmentCleaner.MOVED_BYTES_PER_ROUND));
        }
    }

    /** Layers of which blocks were deleted, this time or before the last start. */
    private List<LayerId> recorded() {
        return family.call(
                "scan",
                (db, handle) -> {
                    List<LayerId> layers = new ArrayList<>();
                    try (Slice end = RecordScan.end();
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.first(ChunkKeys.RECLAIM));
                        for (; RecordScan.isAt(iterator, ChunkKeys.RECLAIM); iterator.next()) {
                            long layer = ChunkKeys.fields(iterator.key()).getLong();
                            layers.add(new LayerId(layer));
                        }
                        iterator.status();
                    }
                    return layers;
                });
    }

    /** All that was deleted of these layers is gone, unless more was merged meanwhile. */
    private void forget(Set<LayerId> layers) {
        synchronized (mergedLayers) {
            layers.removeAll(mergedLayers);
        }
        try (WriteBatch deletes = new WriteBatch()) {
            family.call(
                    "reclaim",
                    (db, handle) -> {
                        for (LayerId layer : layers) {
                            deletes.delete(handle, ChunkKeys.reclaim(layer));
                        }
                        return null;
                    });
            family.write(deletes);
        }
    }

    @Override
    public void close() {
        freeSpace.forget(watcher);
        segments.close();
    }
}
