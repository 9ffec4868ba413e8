package io.mirach.server.store.read;

import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.ExtentRecord;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;

/**
 * The extent records that reads used last, as RocksDB has them now. They follow the rule of {@link
 * RecordVersion}.
 *
 * <p>Any thread reads; only who holds the batch tells of changes.
 */
public final class CachedExtents {
    private record Key(long layer, long extent) {}

    private final RecordVersion version;
    private final IntSupplier capacity;
    // Guarded by this; the one that was used longest ago first.
    private final Map<Key, ExtentRecord> records = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * @param capacity records kept; each takes about 500 bytes with 4 MiB extents
     */
    public CachedExtents(RecordVersion version, IntSupplier capacity) {
        this.version = version;
        this.capacity = capacity;
    }

    /** Null unless it is here. It is shared, and must not be changed. */
    synchronized ExtentRecord get(long layer, long extent, long token) {
        return version.holds(token) ? records.get(new Key(layer, extent)) : null;
    }

    /** Keeps what was read after the token was taken, unless the store has changed since. */
    synchronized void offer(long layer, long extent, ExtentRecord found, long token) {
        if (!version.holds(token)) {
            return;
        }
        records.put(new Key(layer, extent), found);
        while (records.size() > capacity.getAsInt()) {
            records.remove(records.keySet().iterator().next());
        }
    }

    /** The batch under way changes a record. {@link RecordVersion#end} must follow. */
    public synchronized void changing(long layer, long extent) {
        version.begin();
        records.remove(new Key(layer, extent));
    }

    /** The batch under way deletes a layer. {@link RecordVersion#end} must follow. */
    public synchronized void deleting(long layer) {
        version.begin();
        records.keySet().removeIf(key -> key.layer() == layer);
    }
}
