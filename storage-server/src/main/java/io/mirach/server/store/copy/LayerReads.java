package io.mirach.server.store.copy;

import io.mirach.model.LayerId;
import io.mirach.model.SlotBits;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.LoggedStripes;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.NavigableMap;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** What a move needs to know of layers, without their data. Thread-safe; blocks on the disk. */
@NullMarked
public final class LayerReads {
    private final ColumnFamily family;

    public LayerReads(ColumnFamily family) {
        this.family = family;
    }

    /**
     * Some extent records of a layer.
     *
     * @param end the first extent that was not looked at; {@link Long#MAX_VALUE} if the layer has
     *     no more
     */
    public record Extents(NavigableMap<Long, ExtentRecord> records, long end) {}

    /** Those of some slots, among the next {@code max} of the layer. */
    public Extents extents(LayerId layer, int blocksPerExtent, long slotBits, long from, int max) {
        return family.callPatiently(
                "scan of extents",
                (db, handle) -> {
                    NavigableMap<Long, ExtentRecord> found = new TreeMap<>();
                    try (Slice end = new Slice(ChunkKeys.extent(layer.value(), -1L));
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator records = db.newIterator(handle, options)) {
                        records.seek(ChunkKeys.extent(layer.value(), from));
                        for (int seen = 0; records.isValid(); seen++, records.next()) {
                            ByteBuffer fields = ChunkKeys.fields(records.key());
                            long extent = fields.getLong(fields.position() + Long.BYTES);
                            if (seen == max) {
                                return new Extents(found, extent);
                            }
                            if ((slotBits & SlotBits.ofExtent(extent)) != 0) {
                                found.put(
                                        extent,
                                        ExtentRecord.decode(
                                                Unpooled.wrappedBuffer(records.value()),
                                                blocksPerExtent));
                            }
                        }
                        records.status();
                    }
                    return new Extents(found, Long.MAX_VALUE);
                });
    }

    /**
     * Visits what changed after an entry, in no order. Returns false if the change journal does not
     * reach back so far.
     */
    public boolean changes(long since, ChangeJournal.Visitor visitor) {
        return since >= 0
                && family.callWithSnapshot(
                        "journal",
                        (db, handle, atSnapshot) ->
                                ChangeJournal.read(db, handle, atSnapshot, since, visitor));
    }

    /**
     * Fills in the stored checksums of some blocks of an extent.
     *
     * @return those of them that have no intact value
     */
    public BitSet checksums(LayerId layer, long firstBlock, BitSet blocks, int[] crcs) {
        return family.callWithSnapshot(
                "checksums",
                (db, handle, atSnapshot) -> {
                    BitSet unknown = new BitSet();
                    LoggedStripe stripe = null;
                    long number = -1;
                    for (int bit = blocks.nextSetBit(0);
                            bit >= 0;
                            bit = blocks.nextSetBit(bit + 1)) {
                        long block = firstBlock + bit;
                        if (stripe == null || LoggedStripe.number(block) != number) {
                            number = LoggedStripe.number(block);
                            stripe =
                                    LoggedStripes.read(
                                            db, handle, atSnapshot, layer.value(), number);
                        }
                        LoggedBlock place = stripe.place(block);
                        OptionalInt crc =
                                place != null
                                        ? OptionalInt.of(place.crc())
                                        : ofValue(
                                                db,
                                                handle,
                                                atSnapshot,
                                                ChunkKeys.block(layer.value(), block));
                        crcs[bit] = crc.orElse(0);
                        unknown.set(bit, crc.isEmpty());
                    }
                    return unknown;
                });
    }

    private static OptionalInt ofValue(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, byte[] key)
            throws RocksDBException {
        try {
            byte[] value = db.get(handle, options, key);
            return value != null && BlockValue.isIntact(value)
                    ? OptionalInt.of(ByteBuffer.wrap(value).getInt(1))
                    : OptionalInt.empty();
        } catch (RocksDBException e) {
            if (StoreException.isUnreadable(e)) {
                return OptionalInt.empty();
            }
            throw e;
        }
    }
}
