package io.mirach.server.store.segment;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;

/**
 * Where blocks lie in the Raft log, as of the batch under way. Which blocks do is remembered for
 * whole <i>regions</i> of 32 stripes, so that a write has to look at what is stored only if it
 * takes some of a stripe's places away and leaves others. Confined to who holds the batch.
 */
public final class LoggedStripes {
    private static final int STRIPES = 32;
    private static final int BLOCKS = STRIPES * LoggedStripe.BLOCKS;

    /** A stripe's or region's. */
    private record Key(long layer, long number) {}

    /** What becomes of some of a stripe's blocks; the others stay as they are stored. */
    private static final class Change {
        private final LoggedStripe places;
        private final BitSet changed = new BitSet(LoggedStripe.BLOCKS);
        // Of the whole stripe: before, if it is known, and once it is in a batch.
        private byte[] before;
        private byte[] record;

        Change(long number) {
            places = new LoggedStripe(number);
        }
    }

    /** Which blocks of a region lie in the log, as far as somebody wanted to know. */
    private static final class Region {
        private final BitSet logged = new BitSet(BLOCKS);
        private final BitSet knownStripes = new BitSet(STRIPES);
    }

    private final ColumnFamily family;
    private final StripeRecords records;
    private final IntSupplier capacity;
    private final LiveBlocks liveBlocks = new LiveBlocks();
    private final Map<Key, Region> regions = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<Key, Change> changes = new HashMap<>();
    // Blocks come in order. Null if it may be another by now.
    private Key lastRegion;
    private Region last;
    // Odd while a batch changes stripes. Readers add to the records under its lock, if it is even.
    private final AtomicLong version = new AtomicLong();

    /**
     * @param records of this store and others
     * @param capacity regions kept; each takes about 350 bytes
     */
    public LoggedStripes(ColumnFamily family, StripeRecords records, IntSupplier capacity) {
        this.family = family;
        this.records = records;
        this.capacity = capacity;
    }

    /** Any thread may ask. */
    LiveBlocks liveBlocks() {
        return liveBlocks;
    }

    public boolean isLogged(long layer, long block) {
        return region(layer, block).logged.get((int) (block % BLOCKS));
    }

    /** Where a block lies in the log; null if it does not. */
    public LoggedBlock place(long layer, long block) {
        if (!isLogged(layer, block)) {
            return null;
        }
        long number = LoggedStripe.number(block);
        Change change = changes.get(new Key(layer, number));
        return change != null && change.changed.get((int) (block % LoggedStripe.BLOCKS))
                ? change.places.place(block)
                : LoggedStripe.decode(number, record(layer, number)).place(block);
    }

    /**
     * @param place null if the block does not lie in the log any more
     */
    public void setPlace(long layer, long block, LoggedBlock place) {
        BitSet logged = region(layer, block).logged;
        int bit = (int) (block % BLOCKS);
        if (place == null && !logged.get(bit)) {
            return;
        }
        logged.set(bit, place != null);
        Change change = change(layer, LoggedStripe.number(block));
        change.places.setPlace(block, place);
        change.changed.set((int) (block % LoggedStripe.BLOCKS));
    }

    /** Reads now what it needs to take a block's place away at any time before {@link #end}. */
    public void prepare(long layer, long block) {
        if (isLogged(layer, block)) {
            long number = LoggedStripe.number(block);
            if (!changes.containsKey(new Key(layer, number))) {
                byte[] stored = record(layer, number);
                change(layer, number).before = stored;
            }
        }
    }

    private Change change(long layer, long number) {
        return changes.computeIfAbsent(new Key(layer, number), key -> new Change(number));
    }

    private byte[] before(long layer, long number, Change change) {
        if (change.before == null) {
            change.before = record(layer, number);
        }
        return change.before;
    }

    private Region region(long layer, long block) {
        long number = block / BLOCKS;
        if (last == null || lastRegion.number != number || lastRegion.layer != layer) {
            lastRegion = new Key(layer, number);
            last = regions.computeIfAbsent(lastRegion, key -> new Region());
        }
        int stripe = (int) (LoggedStripe.number(block) % STRIPES);
        if (!last.knownStripes.get(stripe)) {
            look(lastRegion, last, stripe);
        }
        return last;
    }

    private void look(Key key, Region region, int stripe) {
        long number = key.number * STRIPES + stripe;
        int end = stripe + 1;
        List<LoggedStripe> found;
        if (stripe > 0 && region.knownStripes.get(stripe - 1)) {
            // Who comes from the stripe before goes on: a scan costs less than a look at each.
            // Those that are known may have changed since they were stored.
            int known = region.knownStripes.nextSetBit(stripe);
            end = known < 0 ? STRIPES : known;
            found = stored(key.layer, number, number + end - stripe);
        } else {
            found = List.of(stored(key.layer, number));
        }
        for (LoggedStripe each : found) {
            each.forEach((block, place) -> region.logged.set((int) (block % BLOCKS)));
        }
        region.knownStripes.set(stripe, end);
    }

    /** Those stripes from a number to another, exclusive, that have places. Any thread may ask. */
    List<LoggedStripe> stored(long layer, long first, long end) {
        return family.callPatiently(
                "scan",
                (db, handle) -> {
                    List<LoggedStripe> stripes = new ArrayList<>();
                    try (Slice bound = new Slice(ChunkKeys.loggedStripe(layer, end));
                            ReadOptions options = new ReadOptions().setIterateUpperBound(bound);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.loggedStripe(layer, first));
                        for (; iterator.isValid(); iterator.next()) {
                            stripes.add(LoggedStripe.decode(iterator.key(), iterator.value()));
                        }
                        iterator.status();
                    }
                    return stripes;
                });
    }

    /** A stripe's record as it is stored, mostly from memory. */
    private byte[] record(long layer, long number) {
        byte[] known = records.get(this, layer, number);
        return known == null ? stored(layer, number).encode() : known;
    }

    /** Reads a stripe's record; one without places if there is none. */
    public static LoggedStripe read(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, long layer, long number)
            throws RocksDBException {
        byte[] found = db.get(handle, options, ChunkKeys.loggedStripe(layer, number));
        return found == null ? new LoggedStripe(number) : LoggedStripe.decode(number, found);
    }

    /** A stripe as it is stored, if it is in memory; else null. Any thread may ask. */
    public LoggedStripe remembered(long layer, long number) {
        byte[] known = records.get(this, layer, number);
        return known == null ? null : LoggedStripe.decode(number, known);
    }

    /** For {@link #offer}: to be taken before the newest state is read. Any thread may ask. */
    public long token() {
        return version.get();
    }

    /**
     * Keeps in memory what a reader found, unless a batch may have changed stripes since the token
     * was taken. Any thread may offer.
     */
    public void offer(long layer, long number, LoggedStripe found, long token) {
        if (token % 2 == 0 && records.get(this, layer, number) == null) {
            byte[] record = found.encode();
            synchronized (version) {
                if (version.get() == token) {
                    records.put(this, layer, number, record);
                }
            }
        }
    }

    /** No offer is taken from here to the end of the batch, nor a later one with an older token. */
    private void refuseOffers() {
        synchronized (version) {
            version.set(version.get() | 1);
        }
    }

    /** A stripe as it is stored. Any thread may ask. */
    public LoggedStripe stored(long layer, long number) {
        return family.callPatiently(
                "get",
                (db, handle) -> {
                    try (ReadOptions options = new ReadOptions()) {
                        return read(db, handle, options, layer, number);
                    }
                });
    }

    /** The layer is deleted, with all stripes that are stored. */
    public void forget(long layer) {
        regions.keySet().removeIf(key -> key.layer == layer);
        changes.keySet().removeIf(key -> key.layer == layer);
        refuseOffers();
        records.forget(this, layer);
        last = null;
    }

    /** Puts what has changed into a batch, to be followed by {@link #committed}. */
    public void addTo(WriteBatch batch, ColumnFamilyHandle handle) throws RocksDBException {
        if (!changes.isEmpty()) {
            refuseOffers();
        }
        for (Map.Entry<Key, Change> each : changes.entrySet()) {
            Key stripe = each.getKey();
            Change change = each.getValue();
            byte[] key = ChunkKeys.loggedStripe(stripe.layer, stripe.number);
            change.record = whole(stripe, change).encode();
            byte[] known = records.take(this, stripe.layer, stripe.number);
            if (known != null) {
                change.before = known;
            }
            if (change.record.length > 0) {
                batch.put(handle, key, change.record);
            } else {
                batch.delete(handle, key);
            }
        }
    }

    private LoggedStripe whole(Key stripe, Change change) {
        LoggedStripe places = change.places;
        LoggedStripe stored = null;
        long first = stripe.number * LoggedStripe.BLOCKS;
        for (int i = change.changed.nextClearBit(0); i < LoggedStripe.BLOCKS; ) {
            if (isLogged(stripe.layer, first + i)) {
                if (stored == null) {
                    stored =
                            LoggedStripe.decode(
                                    stripe.number, before(stripe.layer, stripe.number, change));
                }
                places.setPlace(first + i, stored.place(first + i));
            }
            i = change.changed.nextClearBit(i + 1);
        }
        return places;
    }

    public void committed() {
        changes.forEach(
                (key, change) -> {
                    liveBlocks.changed(change.before, change.record);
                    records.put(this, key.layer, key.number, change.record);
                });
        changes.clear();
    }

    /** The store is closed. Any thread may tell. */
    public void close() {
        refuseOffers();
        records.forget(this);
    }

    /** Ends a batch. What was not committed is as it was. */
    public void end() {
        if (version.get() % 2 != 0) {
            version.incrementAndGet();
        }
        for (Key stripe : changes.keySet()) {
            regions.remove(new Key(stripe.layer, stripe.number / STRIPES));
        }
        changes.clear();
        last = null;
        Iterator<Key> eldest = regions.keySet().iterator();
        while (regions.size() > capacity.getAsInt()) {
            eldest.next();
            eldest.remove();
        }
    }
}
