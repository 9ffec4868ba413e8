package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.ChunkKeys;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Tells layers with extent records from those without, by one iterator. Under a schedule most
 * layers have nothing in a given group, and an iterator for each would cost many times as much.
 */
final class OccupiedLayers {
    private OccupiedLayers() {}

    /**
     * Those of the layers that have a record.
     *
     * @param layers at least one
     * @param options borrowed
     */
    static Set<LayerId> among(
            Collection<LayerId> layers, RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        List<LayerId> ascending = layers.stream().sorted().toList();
        Set<LayerId> occupied = new HashSet<>();
        try (Slice end = new Slice(ChunkKeys.extent(ascending.get(layers.size() - 1).value(), -1));
                ReadOptions bounded = new ReadOptions(options).setIterateUpperBound(end);
                RocksIterator iterator = db.newIterator(handle, bounded)) {
            long next = Long.MIN_VALUE;
            for (LayerId layer : ascending) {
                if (next < layer.value()) {
                    next = firstFrom(layer.value(), iterator);
                }
                if (next == layer.value()) {
                    occupied.add(layer);
                }
            }
        }
        return occupied;
    }

    /** The first layer from that one on that has a record, of whichever volume. */
    private static long firstFrom(long layer, RocksIterator iterator) throws RocksDBException {
        iterator.seek(ChunkKeys.extent(layer, 0));
        if (iterator.isValid()) {
            return ChunkKeys.fields(iterator.key()).getLong();
        }
        iterator.status();
        return Long.MAX_VALUE;
    }
}
