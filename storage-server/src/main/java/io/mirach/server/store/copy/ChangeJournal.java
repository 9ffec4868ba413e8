package io.mirach.server.store.copy;

import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.RecordFormat;
import io.mirach.server.store.format.Varint;
import io.mirach.server.store.rocks.ColumnFamily;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which blocks each entry wrote or deleted. A record's key is the number of bytes before it, so
 * neither appending nor trimming reads anything.
 *
 * <pre>
 * u8  format (1)
 * u64 after: this record and the later ones have all changes of the entries after this index
 * per range, as varints: index - after, layer, first block, blocks
 * </pre>
 *
 * Confined to who holds the batch.
 */
public final class ChangeJournal {
    /** No journal's share of a disk is larger. Beyond its share the oldest part is deleted. */
    public static final long MAX_BYTES = 256L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(ChangeJournal.class);
    private static final int FORMAT = 1;
    // Stays below the size of a blob: one live record would keep a whole blob file of garbage.
    private static final int RECORD_BYTES = 960;
    private static final int TRIMMED_PART = 16;

    /** Takes ranges of blocks, in no order. */
    public interface Visitor {
        void changed(long index, long layer, long firstBlock, long endBlock);
    }

    private static final class Range {
        final long layer;
        final long first;
        long end;
        long index;

        Range(long layer, long block) {
            this.layer = layer;
            this.first = block;
            this.end = block + 1;
        }
    }

    private final LongSupplier allowedBytes;
    private final List<Range> ranges = new ArrayList<>();
    private final List<byte[]> unwritten = new ArrayList<>();
    private final ByteBuf open = Unpooled.buffer();
    // So many of the ranges are of entries that have ended.
    private int ended;
    private long openAfter;
    // Whatever changed after this entry is still to be noted.
    private long lastIndex;
    private long startOffset;
    private long endOffset;

    /**
     * A store without a journal, as data from below level 4 is, begins one behind {@code
     * appliedIndex}.
     */
    public ChangeJournal(ColumnFamily family, long appliedIndex, LongSupplier allowedBytes) {
        this.allowedBytes = allowedBytes;
        this.lastIndex = appliedIndex;
        this.endOffset =
                family.call(
                        "journal",
                        (db, handle) ->
                                backwards(
                                        db,
                                        handle,
                                        family.newest(),
                                        records ->
                                                records.isValid()
                                                        ? ChunkKeys.fields(records.key()).getLong()
                                                                + records.value().length
                                                        : 0L));
    }

    /** The entry under way changes a block. */
    public void note(long layer, long block) {
        Range last = ranges.size() == ended ? null : ranges.get(ranges.size() - 1);
        if (last != null && last.layer == layer && last.end == block) {
            last.end++;
        } else {
            ranges.add(new Range(layer, block));
        }
    }

    public void endEntry(long index) {
        while (ended < ranges.size()) {
            ranges.get(ended++).index = index;
        }
    }

    /** The batch under way takes effect, and ends with this entry. */
    public void commit(long index) {
        endEntry(index);
        for (Range range : ranges) {
            if (!open.isReadable()) {
                openAfter = lastIndex;
                open.writeByte(FORMAT).writeLong(openAfter);
            }
            Varint.write(open, range.index - openAfter);
            Varint.write(open, range.layer);
            Varint.write(open, range.first);
            Varint.write(open, range.end - range.first);
            lastIndex = range.index;
            if (open.readableBytes() >= RECORD_BYTES) {
                closeRecord();
            }
        }
    }

    /** Ends a batch, committed or not. */
    public void end() {
        ranges.clear();
        ended = 0;
    }

    private void closeRecord() {
        if (open.isReadable()) {
            unwritten.add(ByteBufUtil.getBytes(open));
            open.clear();
        }
    }

    /** Adds the committed entries to the batch with their changes; {@link #written} follows. */
    public void addTo(WriteBatch batch, ColumnFamilyHandle handle) throws RocksDBException {
        closeRecord();
        long maxBytes = allowedBytes.getAsLong();
        if (endOffset - startOffset > maxBytes) {
            long kept = endOffset - maxBytes + maxBytes / TRIMMED_PART;
            batch.deleteRange(handle, ChunkKeys.journal(startOffset), ChunkKeys.journal(kept));
            startOffset = kept;
        }
        long offset = endOffset;
        for (byte[] record : unwritten) {
            batch.put(handle, ChunkKeys.journal(offset), record);
            offset += record.length;
        }
    }

    public void written() {
        for (byte[] record : unwritten) {
            endOffset += record.length;
        }
        unwritten.clear();
    }

    /** All records were deleted, and the state is that of this entry. */
    public void beginAnew(long index) {
        lastIndex = index;
        startOffset = 0;
        endOffset = 0;
    }

    /**
     * Visits what changed after an entry. For any thread.
     *
     * @return false if the journal does not reach back so far, or cannot be read
     */
    static boolean read(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, long since, Visitor visitor)
            throws RocksDBException {
        return unlessDamaged(
                db,
                handle,
                options,
                records -> {
                    for (; records.isValid(); records.prev()) {
                        if (visit(records, since, visitor) <= since) {
                            return true;
                        }
                    }
                    return false;
                });
    }

    /** Visits the ranges of the newest record, in order. For any thread. */
    static void readNewest(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, Visitor visitor)
            throws RocksDBException {
        unlessDamaged(
                db,
                handle,
                options,
                records -> {
                    if (records.isValid()) {
                        visit(records, -1, visitor);
                    }
                    return true;
                });
    }

    /** A copy must go on: this replica is rebuilt only once the others are up to date. */
    private static boolean unlessDamaged(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions options,
            Function<RocksIterator, Boolean> fromNewest)
            throws RocksDBException {
        try {
            return backwards(db, handle, options, fromNewest);
        } catch (RocksDBException e) {
            if (!StoreException.isUnreadable(e)) {
                throw e;
            }
            LOG.warn("A change journal cannot be read: {}", e.getMessage());
            return false;
        }
    }

    private static long visit(RocksIterator record, long since, Visitor visitor) {
        return RecordFormat.decode(
                "journal",
                Unpooled.wrappedBuffer(record.value()),
                FORMAT,
                in -> visit(in, since, visitor));
    }

    private static long visit(ByteBuf in, long since, Visitor visitor) {
        long after = in.readLong();
        while (in.isReadable()) {
            long index = after + Varint.read(in);
            long layer = Varint.read(in);
            long first = Varint.read(in);
            long end = first + Varint.read(in);
            if (index > since) {
                visitor.changed(index, layer, first, end);
            }
        }
        return after;
    }

    private static <T> T backwards(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions options,
            Function<RocksIterator, T> fromNewest)
            throws RocksDBException {
        try (Slice start = new Slice(ChunkKeys.journal(0));
                Slice end = new Slice(ChunkKeys.journal(-1L));
                ReadOptions bounded =
                        new ReadOptions(options)
                                .setIterateLowerBound(start)
                                .setIterateUpperBound(end);
                RocksIterator records = db.newIterator(handle, bounded)) {
            records.seekToLast();
            T result = fromNewest.apply(records);
            records.status();
            return result;
        }
    }
}
