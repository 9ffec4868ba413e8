package io.mirach.server.store.copy;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** The extent records of all layers, ascending, as of one moment. Not thread-safe. */
public final class ExtentWalk implements AutoCloseable {
    private final Slice end = new Slice(ChunkKeys.extent(-1L, 0));
    private final ReadOptions bounded;
    private final RocksIterator records;

    /**
     * @param options borrowed
     */
    public ExtentWalk(RocksDB db, ColumnFamilyHandle handle, ReadOptions options, ExtentKey from) {
        this.bounded = new ReadOptions(options).setFillCache(false).setIterateUpperBound(end);
        this.records = db.newIterator(handle, bounded);
        records.seek(from.recordKey());
    }

    public boolean hasMore() throws RocksDBException {
        records.status();
        return records.isValid();
    }

    public ExtentKey key() {
        ByteBuffer fields = ChunkKeys.fields(records.key());
        return new ExtentKey(fields.getLong(), fields.getLong());
    }

    /** Returns the record at {@link #key}, and moves on. */
    public ExtentRecord take(int blocksPerExtent) {
        byte[] value = records.value();
        records.next();
        return ExtentRecord.decode(Unpooled.wrappedBuffer(value), blocksPerExtent);
    }

    public void skipLayer() {
        records.seek(ChunkKeys.extent(key().layer() + 1, 0));
    }

    @Override
    public void close() {
        records.close();
        bounded.close();
        end.close();
    }
}
