package io.mirach.server.store.copy;

import io.mirach.raft.LogPosition;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.GroupPosition;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.segment.KeptSegments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.function.Consumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/**
 * The state of a placement group as it was at one log position, to be read piece by piece. While it
 * is open, the disk keeps what has been overwritten since. Thread-safe; reading blocks on the disk.
 */
public final class StateExport implements AutoCloseable {
    private final ColumnFamily family;
    private final KeptSegments segments;
    // Also keeps the segments that it shows.
    private final Snapshot snapshot;
    private final LogPosition position;
    private final BlockSizes sizes;
    // Set under this, as is every use of the snapshot: RocksDB frees it at once.
    private volatile boolean closed;

    public StateExport(ColumnFamily family, KeptSegments segments) {
        this.family = family;
        this.segments = segments;
        this.snapshot = family.hold(segments::soFar);
        try {
            this.position =
                    reading(
                            (db, handle, options) ->
                                    GroupPosition.decode(
                                            family.name(),
                                            db.get(handle, options, ChunkKeys.position())));
            this.sizes = reading(BlockSizes::read);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** The newest entry whose effects are in it. */
    public LogPosition position() {
        return position;
    }

    /** Whether it still holds the state. Never blocks. */
    public boolean isOpen() {
        return !closed;
    }

    /** Counts blocks and markers. */
    public long countBlocks() {
        return reading(
                (db, handle, options) -> {
                    long count = 0;
                    try (RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.first(ChunkKeys.EXTENT));
                        for (; RecordScan.isAt(iterator, ChunkKeys.EXTENT); iterator.next()) {
                            ExtentRecord extent = extent(iterator);
                            count += extent.present().cardinality();
                            count += extent.zero().cardinality();
                        }
                        iterator.status();
                    }
                    return count;
                });
    }

    /**
     * Reads a page. Blocks that are not intact are left out, and told of. So is each that lies in
     * an extent whose record does not have it.
     *
     * @param from a record, or what the page before said is next
     * @param until the record before which the pages end
     * @param maxBytes of entries
     */
    StatePage read(
            byte[] from,
            byte[] until,
            int maxBytes,
            ByteBufAllocator allocator,
            Consumer<DamagedBlockException> damaged) {
        ByteBuf entries = allocator.directBuffer(maxBytes);
        try {
            byte[] next =
                    reading(
                            (db, handle, options) -> {
                                try (PageReader reader =
                                        new PageReader(db, handle, options, entries, maxBytes)) {
                                    byte[] rest = reader.readFrom(from, until);
                                    reader.page.finish().forEach(damaged);
                                    return rest;
                                }
                            });
            return new StatePage(next, entries);
        } catch (RuntimeException e) {
            entries.release();
            throw e;
        }
    }

    /** See {@link ColumnFamily#job}. */
    public FailingJobs.Job job(String what) {
        return family.job(what);
    }

    ColumnFamily family() {
        return family;
    }

    List<Long> layers() {
        return sizes.layers();
    }

    synchronized <T> T reading(ColumnFamily.SnapshotCall<T> work) {
        if (closed) {
            throw new StoreException("an export of " + family.name() + " is read after its close");
        }
        return family.call(
                "export",
                (db, handle) -> {
                    // What is read is not what clients read: the cache is theirs.
                    try (Slice end = RecordScan.end();
                            ReadOptions options =
                                    new ReadOptions()
                                            .setSnapshot(snapshot)
                                            .setFillCache(false)
                                            .setIterateUpperBound(end)) {
                        return work.run(db, handle, options);
                    }
                });
    }

    ExtentRecord extent(RocksIterator atRecord) {
        long layer = ChunkKeys.fields(atRecord.key()).getLong();
        return ExtentRecord.decode(
                Unpooled.wrappedBuffer(atRecord.value()), sizes.blocksPerExtent(layer));
    }

    @Override
    public synchronized void close() {
        closed = true;
        family.release(snapshot);
    }

    /** Fills one page. */
    private final class PageReader implements AutoCloseable {
        private final RocksDB db;
        private final ColumnFamilyHandle handle;
        private final ReadOptions options;
        private final ByteBuf entries;
        private final int maxBytes;
        private final PageBlocks page;
        private final RocksIterator records;

        PageReader(
                RocksDB db,
                ColumnFamilyHandle handle,
                ReadOptions options,
                ByteBuf entries,
                int maxBytes) {
            this.db = db;
            this.handle = handle;
            this.options = options;
            this.entries = entries;
            this.maxBytes = maxBytes;
            this.page = new PageBlocks(segments, entries);
            this.records = db.newIterator(handle, options);
        }

        /** Returns what comes next; empty at the end. */
        byte[] readFrom(byte[] from, byte[] until) throws RocksDBException {
            if (ChunkKeys.isBlock(from)) {
                byte[] rest = restOfExtent(ChunkKeys.layerOf(from), ChunkKeys.blockOf(from));
                if (rest.length > 0) {
                    return rest;
                }
            } else {
                records.seek(from);
            }
            for (; isRecord() && ChunkKeys.compare(records.key(), until) < 0; records.next()) {
                byte[] key = records.key();
                byte[] value = records.value();
                if (!fits(StatePage.size(key, value))) {
                    return key;
                }
                StatePage.put(entries, key, value);
                if (ChunkKeys.isRecord(key, ChunkKeys.EXTENT)) {
                    byte[] rest = blocks(key, 0);
                    if (rest.length > 0) {
                        return rest;
                    }
                }
            }
            records.status();
            return new byte[0];
        }

        private boolean isRecord() {
            return records.isValid() && ChunkKeys.isReplicatedRecord(records.key());
        }

        private boolean fits(int entryBytes) {
            return entries.readableBytes() + entryBytes <= maxBytes;
        }

        /** Goes on in the middle of an extent, and leaves the records at the one behind it. */
        private byte[] restOfExtent(long layer, long block) throws RocksDBException {
            int blocksPerExtent = sizes.blocksPerExtent(layer);
            byte[] record = ChunkKeys.extent(layer, block / blocksPerExtent);
            records.seek(record);
            byte[] rest = blocks(record, (int) (block % blocksPerExtent));
            records.next();
            return rest;
        }

        /** Adds the blocks that the record, where the records are, names. */
        private byte[] blocks(byte[] recordKey, int from) throws RocksDBException {
            ByteBuffer fields = ChunkKeys.fields(recordKey);
            long layer = fields.getLong();
            int blocksPerExtent = sizes.blocksPerExtent(layer);
            long first = fields.getLong() * blocksPerExtent;
            ExtentRecord extent = extent(records);
            long lastStripe = LoggedStripe.number(first + blocksPerExtent - 1);
            try (Slice end = new Slice(ChunkKeys.block(layer, first + blocksPerExtent));
                    ReadOptions bounded = until(end);
                    RocksIterator values = db.newIterator(handle, bounded);
                    Slice endOfStripes = new Slice(ChunkKeys.loggedStripe(layer, lastStripe + 1));
                    ReadOptions ofStripes = until(endOfStripes);
                    RocksIterator stripes = db.newIterator(handle, ofStripes)) {
                BlockRun run = new BlockRun(layer, first, values, stripes);
                run.seek(from);
                for (int bit = next(extent, from); bit < blocksPerExtent; ) {
                    if (!run.add(extent, bit)) {
                        return ChunkKeys.block(layer, first + bit);
                    }
                    bit = next(extent, bit + 1);
                }
                run.end();
            }
            return new byte[0];
        }

        private ReadOptions until(Slice end) {
            return new ReadOptions(options).setSnapshot(snapshot).setIterateUpperBound(end);
        }

        private int next(ExtentRecord extent, int from) {
            return Math.min(extent.present().nextSet(from), extent.zero().nextSet(from));
        }

        /** The values of one extent in turn, by an iterator for as long as it can read. */
        private final class BlockRun {
            private final long layer;
            private final long first;
            private final RocksIterator values;
            private final RocksIterator stripes;
            private boolean unreadable;
            // The one of the last block that was asked for.
            private LoggedStripe stripe;
            private long stripeNumber = -1;

            BlockRun(long layer, long first, RocksIterator values, RocksIterator stripes) {
                this.layer = layer;
                this.first = first;
                this.values = values;
                this.stripes = stripes;
            }

            void seek(int bit) throws RocksDBException {
                values.seek(ChunkKeys.block(layer, first + bit));
                check();
                stripes.seek(ChunkKeys.loggedStripe(layer, LoggedStripe.number(first + bit)));
            }

            /** An iterator stops at a value that it cannot read; what comes behind may be whole. */
            private void check() throws RocksDBException {
                try {
                    values.status();
                } catch (RocksDBException e) {
                    if (!StoreException.isUnreadable(e)) {
                        throw e;
                    }
                    unreadable = true;
                }
            }

            /** Returns false if the page is full. */
            boolean add(ExtentRecord extent, int bit) throws RocksDBException {
                byte[] key = ChunkKeys.block(layer, first + bit);
                byte[] value = ownValue(key);
                LoggedBlock place = place(first + bit);
                if (place != null && value.length == 0 && extent.isPresent(bit)) {
                    if (!fits(PageBlocks.ENTRY_BYTES)) {
                        return false;
                    }
                    page.add(layer, first + bit, place);
                    return true;
                }
                try {
                    value = segments.value(value, place);
                } catch (NoSuchFileException e) {
                    value = new byte[0];
                }
                if (!fits(StatePage.size(key, value))) {
                    return false;
                }
                if (BlockValue.isAsRecorded(extent.isPresent(bit), extent.isZero(bit), value)) {
                    StatePage.put(entries, key, value);
                } else {
                    page.leftOut(layer, first + bit, PageBlocks.fault(value));
                }
                return true;
            }

            private LoggedBlock place(long block) throws RocksDBException {
                long number = LoggedStripe.number(block);
                if (number != stripeNumber) {
                    stripe = stripe(number);
                    stripeNumber = number;
                }
                return stripe.place(block);
            }

            /** A get for each stripe would read the same uncached parts of the tables again. */
            private LoggedStripe stripe(long number) throws RocksDBException {
                byte[] key = ChunkKeys.loggedStripe(layer, number);
                while (stripes.isValid() && ChunkKeys.compare(stripes.key(), key) < 0) {
                    stripes.next();
                }
                stripes.status();
                return stripes.isValid() && ChunkKeys.compare(stripes.key(), key) == 0
                        ? LoggedStripe.decode(number, stripes.value())
                        : new LoggedStripe(number);
            }

            /** Empty if there is none, or none that can be read. */
            private byte[] ownValue(byte[] key) throws RocksDBException {
                passUntil(key);
                if (unreadable) {
                    return get(key);
                }
                if (!values.isValid() || ChunkKeys.compare(values.key(), key) > 0) {
                    return new byte[0];
                }
                byte[] value = values.value();
                values.next();
                check();
                return value;
            }

            void end() throws RocksDBException {
                passUntil(ChunkKeys.block(layer, -1L));
            }

            private void passUntil(byte[] key) throws RocksDBException {
                while (!unreadable
                        && values.isValid()
                        && ChunkKeys.compare(values.key(), key) < 0) {
                    page.leftOut(
                            layer,
                            ChunkKeys.blockOf(values.key()),
                            "is stored, but not in its extent's record");
                    values.next();
                    check();
                }
            }

            private byte[] get(byte[] key) throws RocksDBException {
                try {
                    byte[] value = db.get(handle, options, key);
                    return value == null ? new byte[0] : value;
                } catch (RocksDBException e) {
                    if (!StoreException.isUnreadable(e)) {
                        throw e;
                    }
                    return new byte[0];
                }
            }
        }

        @Override
        public void close() {
            records.close();
        }
    }
}
