package io.mirach.server.store.copy;

import io.netty.buffer.ByteBuf;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The block that a replica changed last, and by which entry. Differences help only if both replicas
 * applied the same entries, and Raft cannot tell that once the log is purged.
 */
public record LastChange(long index, long layer, long block) {
    /** Empty if the journal is. */
    public static Optional<LastChange> read(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options) throws RocksDBException {
        AtomicReference<LastChange> last = new AtomicReference<>();
        ChangeJournal.readNewest(
                db,
                handle,
                options,
                (index, layer, first, end) -> last.set(new LastChange(index, layer, first)));
        return Optional.ofNullable(last.get());
    }

    /** Whether a journal reaches back to the entry, and lacks this change. */
    boolean isDeniedBy(RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        AtomicBoolean found = new AtomicBoolean();
        ChangeJournal.Visitor search =
                (entry, itsLayer, first, end) -> {
                    if (entry == index && itsLayer == layer && first <= block && block < end) {
                        found.set(true);
                    }
                };
        return ChangeJournal.read(db, handle, options, index - 1, search) && !found.get();
    }

    void encode(ByteBuf out) {
        out.writeLong(index).writeLong(layer).writeLong(block);
    }

    static LastChange decode(ByteBuf in) {
        return new LastChange(in.readLong(), in.readLong(), in.readLong());
    }
}
