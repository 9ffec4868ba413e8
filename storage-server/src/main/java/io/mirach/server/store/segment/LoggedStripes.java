package io.mirach.server.store.segment;

import io.mirach.model.LayerId;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;

/**
 * Where blocks lie in segments, as of the batch under way. Confined to who holds the batch, unless
 * a method says otherwise.
 */
public final class LoggedStripes {
    private static final byte[] NO_PLACES = {};
    private static final int GENERATIONS = 4096;
    private static final int STEPS_BEFORE_SEEK = 4;

    /** Told by who holds the batch. */
    interface ShareWatch {
        /** A commit has given a stripe a place that another layer had. */
        void shared(long segment, StripeKey stripe);
    }

    private record Sharer(long segment, long layer, long number) {}

    /** A stripe that the batch has looked at. */
    private static final class Open {
        private final LoggedStripe places;
        private boolean changed;
        private byte[] record; // Once it is in the batch.

        Open(LoggedStripe places) {
            this.places = places;
        }
    }

    private final ColumnFamily family;
    private final StripeRecords records;
    private final RecordVersion version;
    private final LiveBlocks liveBlocks;
    private final SegmentCounts counts;
    private final Map<StripeKey, Open> open = new HashMap<>();
    // By segment, the blocks that it gains or loses by the batch.
    private final Map<Long, Integer> gains = new HashMap<>();
    private final Set<Sharer> sharers = new HashSet<>();
    private volatile @Nullable ShareWatch shareWatch;
    // A deletion outdates a layer's records in memory without a search. Few layers share a counter.
    private final AtomicIntegerArray generations = new AtomicIntegerArray(GENERATIONS);
    // Records for the cleaner's next batch; empty while being read. A commit removes what it
    // changes.
    private final Map<StripeKey, Optional<byte[]>> readAhead = new ConcurrentHashMap<>();
    private boolean deletesLayer;

    /**
     * @param records of this store and others
     * @param liveBlocks is told what each commit changes
     */
    public LoggedStripes(
            ColumnFamily family,
            StripeRecords records,
            RecordVersion version,
            LiveBlocks liveBlocks) {
        this.family = family;
        this.records = records;
        this.version = version;
        this.liveBlocks = liveBlocks;
        this.counts = new SegmentCounts(family, liveBlocks);
    }

    /** Where a block lies; null if it lies in no segment. */
    public LoggedBlock place(long layer, long block) {
        return open(layer, block).places.place(block);
    }

    /**
     * @param place null if the block lies in no segment any more
     * @return the place that it had; null if none
     */
    public LoggedBlock setPlace(long layer, long block, LoggedBlock place) {
        Open stripe = open(layer, block);
        LoggedBlock before = stripe.places.place(block);
        stripe.places.setPlace(block, place);
        count(stripe, before, -1);
        count(stripe, place, 1);
        return before;
    }

    /** A block gets a place in a segment from another layer, so no run of a write names it. */
    public void shares(long layer, long block, long segment) {
        sharers.add(new Sharer(segment, layer, LoggedStripe.number(block)));
    }

    /**
     * For any thread.
     *
     * @param watch replaces the one before; null for none
     */
    void watchShares(@Nullable ShareWatch watch) {
        shareWatch = watch;
    }

    private void count(Open stripe, LoggedBlock place, int gain) {
        if (place != null) {
            stripe.changed = true;
            gains.merge(place.segment(), gain, Integer::sum);
        }
    }

    private Open open(long layer, long block) {
        return open.computeIfAbsent(new StripeKey(layer, LoggedStripe.number(block)), this::load);
    }

    private Open load(StripeKey key) {
        byte[] record =
                readAhead
                        .getOrDefault(key, Optional.empty())
                        .orElseGet(() -> committed(key.layer(), key.number()));
        return new Open(LoggedStripe.decode(key.number(), record));
    }

    /**
     * Reads the stripes of some blocks, and then runs a batch that moves them. So no commit waits
     * for these reads, and they push nothing out of the caches. On the reclaimer's thread.
     *
     * @return the number of stripes
     */
    public int withStripesOf(List<PlacedBlock> blocks, Runnable batch) {
        List<StripeKey> all =
                blocks.stream()
                        .map(
                                each ->
                                        new StripeKey(
                                                each.layer().value(),
                                                LoggedStripe.number(each.block())))
                        .sorted()
                        .distinct()
                        .toList();
        List<StripeKey> keys =
                all.stream().filter(key -> remembered(key.layer(), key.number()) == null).toList();
        try {
            // First, so that a commit during the read is noticed.
            keys.forEach(key -> readAhead.put(key, Optional.empty()));
            List<byte[]> found = committed(keys);
            for (int i = 0; i < keys.size(); i++) {
                readAhead.replace(keys.get(i), Optional.of(found.get(i)));
            }
            batch.run();
            return all.size();
        } finally {
            readAhead.clear();
        }
    }

    /** A stripe's record as of the last commit that has ended, or a later one. For any thread. */
    public byte[] committed(long layer, long number) {
        byte[] record = remembered(layer, number);
        if (record == null) {
            byte[] key = ChunkKeys.loggedStripe(layer, number);
            record = family.callPatiently("get", (db, handle) -> db.get(handle, key));
        }
        return record == null ? NO_PLACES : record;
    }

    /** The same for many stripes, without filling any cache. */
    List<byte[]> committed(List<StripeKey> ascending) {
        if (ascending.isEmpty()) {
            return List.of();
        }
        StripeKey last = ascending.get(ascending.size() - 1);
        // An iterator keeps its blocks of the index. Single gets would read them again and again.
        return family.callPatiently(
                "scan",
                (db, handle) -> {
                    try (Slice end =
                                    new Slice(
                                            ChunkKeys.loggedStripe(
                                                    last.layer(), last.number() + 1));
                            ReadOptions options =
                                    new ReadOptions()
                                            .setFillCache(false)
                                            .setIterateUpperBound(end);
                            RocksIterator records = db.newIterator(handle, options)) {
                        List<byte[]> found = new ArrayList<>(ascending.size());
                        records.seek(ascending.get(0).encode());
                        for (StripeKey key : ascending) {
                            found.add(
                                    advanceTo(records, key.encode()) ? records.value() : NO_PLACES);
                        }
                        // An unreadable record ends the iterator, and must not seem to be missing.
                        records.status();
                        return found;
                    }
                });
    }

    private static boolean advanceTo(RocksIterator records, byte[] key) {
        for (int steps = 0; records.isValid(); steps++) {
            int order = ChunkKeys.compare(records.key(), key);
            if (order >= 0) {
                return order == 0;
            }
            if (steps < STEPS_BEFORE_SEEK) {
                records.next();
            } else {
                records.seek(key);
            }
        }
        return false;
    }

    /** Reads a stripe's record; one without places if there is none. */
    public static LoggedStripe read(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, long layer, long number)
            throws RocksDBException {
        byte[] found = db.get(handle, options, ChunkKeys.loggedStripe(layer, number));
        return found == null ? new LoggedStripe(number) : LoggedStripe.decode(number, found);
    }

    /** A stripe's record if it is in memory, else null; see {@link RecordVersion}. Any thread. */
    public byte[] remembered(long layer, long number) {
        return records.get(this, layer, number);
    }

    /** Whether that of a block is. */
    public boolean isRemembered(LayerId layer, long block) {
        return remembered(layer.value(), LoggedStripe.number(block)) != null;
    }

    /** Keeps in memory what a reader found, if its token still holds. For any thread. */
    public void offer(long layer, long number, byte[] record, long token) {
        version.ifHolds(token, () -> records.put(this, layer, number, record));
    }

    public SegmentCounts counts() {
        return counts;
    }

    /** Precedes {@link #forget} if the layer may still have places. */
    public void subtract(long layer) {
        // Its stored places are subtracted, so this batch's changes to them must not count.
        open.forEach(
                (key, stripe) -> {
                    if (key.layer() == layer) {
                        stripe.places.forEach((block, place) -> count(stripe, place, -1));
                        LoggedStripe.forEachRun(
                                committed(layer, key.number()),
                                (segment, blocks) -> gains.merge(segment, blocks, Integer::sum));
                    }
                });
        counts.deleting(layer);
    }

    /** The layer is deleted, with all stripes that are stored. */
    public void forget(long layer) {
        open.keySet().removeIf(key -> key.layer() == layer);
        version.begin();
        generations.incrementAndGet(Math.floorMod(layer, GENERATIONS));
        deletesLayer = true;
    }

    /** Records in memory count only if they are of this generation. For any thread. */
    int generation(long layer) {
        return generations.get(Math.floorMod(layer, GENERATIONS));
    }

    /** Puts what has changed into a batch, to be followed by {@link #written}. */
    public void addTo(WriteBatch batch, ColumnFamilyHandle handle) throws RocksDBException {
        open.values().removeIf(stripe -> !stripe.changed);
        for (Map.Entry<StripeKey, Open> each : open.entrySet()) {
            byte[] key = each.getKey().encode();
            Open stripe = each.getValue();
            stripe.record = stripe.places.encode();
            if (stripe.record.length > 0) {
                batch.put(handle, key, stripe.record);
            } else {
                batch.delete(handle, key);
            }
        }
        for (Sharer each : sharers) {
            long first = each.number * LoggedStripe.BLOCKS;
            batch.put(
                    handle,
                    ChunkKeys.sharedRun(each.segment, each.layer, each.number),
                    LoggedRun.encode(
                            List.of(new LoggedRun(each.layer, first, LoggedStripe.BLOCKS))));
        }
        if (!open.isEmpty()) {
            version.begin();
        }
    }

    public void written() {
        open.forEach(
                (key, stripe) -> {
                    if (!readAhead.containsKey(key)
                            || remembered(key.layer(), key.number()) != null) {
                        records.put(this, key.layer(), key.number(), stripe.record);
                    }
                    // Last: until here, a read ahead may find the old record in memory.
                    readAhead.remove(key);
                });
        if (deletesLayer) {
            readAhead.clear();
        }
        gains.forEach(liveBlocks::add);
        counts.written();
        ShareWatch watch = shareWatch;
        if (watch != null) {
            sharers.forEach(
                    each -> watch.shared(each.segment, new StripeKey(each.layer, each.number)));
        }
    }

    /** Ends a batch. What was not written is as it was. */
    public void end() {
        open.clear();
        gains.clear();
        deletesLayer = false;
        counts.end();
        sharers.clear();
    }

    /** The store is closed. For any thread. */
    public void close() {
        version.begin();
        records.forget(this);
    }
}
