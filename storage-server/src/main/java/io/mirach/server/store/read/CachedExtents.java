package io.mirach.server.store.read;

import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.format.ExtentRecord;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * The extent records that reads used last, as RocksDB has them now. They follow the rules of {@link
 * CachedBlocks} and share its tokens, so a reader's records and blocks are of one moment.
 *
 * <p>Any thread reads; only who holds the batch tells of changes.
 */
public final class CachedExtents {
    private record Key(long layer, long extent) {}

    private final CachedBlocks blocks;
    private final IntSupplier capacity;
    // Guarded by this; the one that was used longest ago first.
    private final Map<Key, ExtentRecord> records = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * @param capacity records kept; each takes about 500 bytes with 4 MiB extents
     */
    public CachedExtents(CachedBlocks blocks, IntSupplier capacity) {
        this.blocks = blocks;
        this.capacity = capacity;
    }

    /** Null unless it is here. It is shared, and must not be changed. */
    synchronized ExtentRecord get(long layer, long extent, long token) {
        return blocks.holds(token) ? records.get(new Key(layer, extent)) : null;
    }

    /** Keeps what was read after the token was taken, unless the store has changed since. */
    synchronized void offer(long layer, long extent, ExtentRecord found, long token) {
        if (!blocks.holds(token)) {
            return;
        }
        records.put(new Key(layer, extent), found);
        while (records.size() > capacity.getAsInt()) {
            records.remove(records.keySet().iterator().next());
        }
    }

    /** The batch under way changes a record. {@link CachedBlocks#end} must follow. */
    public synchronized void changing(long layer, long extent) {
        blocks.begin();
        records.remove(new Key(layer, extent));
    }

    /** The batch under way deletes a layer. {@link CachedBlocks#end} must follow. */
    public synchronized void deleting(long layer) {
        blocks.begin();
        records.keySet().removeIf(key -> key.layer() == layer);
    }
}
