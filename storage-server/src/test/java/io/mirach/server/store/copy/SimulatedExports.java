package io.mirach.server.store.copy;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.rocks.RecordScan;
import java.util.Set;
import java.util.TreeSet;
import org.rocksdb.RocksIterator;

/** Lets the simulation see a replica's own records, which no export carries. */
public final class SimulatedExports {
    private SimulatedExports() {}

    /** The layers that have blocks in segments. */
    public static Set<Long> layersWithPlaces(StateExport state) {
        return state.reading(
                (db, handle, options) -> {
                    Set<Long> layers = new TreeSet<>();
                    try (RocksIterator each = db.newIterator(handle, options)) {
                        each.seek(ChunkKeys.first(ChunkKeys.LOGGED_STRIPE));
                        for (; RecordScan.isAt(each, ChunkKeys.LOGGED_STRIPE); each.next()) {
                            layers.add(ChunkKeys.fields(each.key()).getLong());
                        }
                        each.status();
                    }
                    return layers;
                });
    }
}
