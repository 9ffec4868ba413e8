package io.mirach.server.store.rocks;

import io.mirach.server.store.format.ChunkKeys;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** Where a scan of a column family's records ends ({@link ChunkKeys}), and where it is. */
public final class RecordScan {
    private RecordScan() {}

    /** See {@link ChunkKeys#endOfRecords}. */
    public static Slice end() {
        return new Slice(ChunkKeys.endOfRecords());
    }

    /** Whether an iterator is at a record of a type. */
    public static boolean isAt(RocksIterator iterator, byte type) {
        return iterator.isValid() && ChunkKeys.isRecord(iterator.key(), type);
    }

    /** Visits the newest records from a key up to another, without filling the cache. Blocks. */
    public static void range(
            ColumnFamily family, byte[] from, byte[] end, Consumer<RocksIterator> visitor) {
        until(family, null, from, end, () -> false, visitor);
    }

    /**
     * The same for a limited number of records.
     *
     * @param snapshot null for the newest state
     * @return the key at which to continue; empty at the end
     */
    public static Optional<byte[]> page(
            ColumnFamily family,
            @Nullable Snapshot snapshot,
            byte[] from,
            byte[] end,
            long maxRecords,
            Consumer<RocksIterator> visitor) {
        long[] visited = {0};
        return until(family, snapshot, from, end, () -> visited[0]++ >= maxRecords, visitor);
    }

    /** The same until it is enough, which is asked before each record. */
    public static Optional<byte[]> until(
            ColumnFamily family,
            @Nullable Snapshot snapshot,
            byte[] from,
            byte[] end,
            BooleanSupplier isEnough,
            Consumer<RocksIterator> visitor) {
        return family.call(
                "scan",
                (db, handle) -> {
                    try (Slice bound = new Slice(end);
                            ReadOptions options =
                                    new ReadOptions()
                                            .setFillCache(false)
                                            .setIterateUpperBound(bound)
                                            .setSnapshot(snapshot);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(from);
                        while (iterator.isValid() && !isEnough.getAsBoolean()) {
                            visitor.accept(iterator);
                            iterator.next();
                        }
                        iterator.status();
                        return iterator.isValid() ? Optional.of(iterator.key()) : Optional.empty();
                    }
                });
    }
}
