package io.mirach.server.store.rocks;

import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBufferManager;

/**
 * The memory for what one data dir has not flushed. RocksDB begins to flush at its size, but goes
 * on taking writes: on a slow disk, until each column family has twelve full buffers. So writers
 * ask {@link #isOverdrawn}. RocksDB's own stall would begin almost with the flush, and so slow
 * every disk. Thread-safe.
 */
public final class WriteBuffers implements AutoCloseable {
    // A column family takes 1 MiB with its first write.
    private static final long MIN_OVERDRAFT_BYTES = 16 << 20;

    private final long maxBytes;
    private final Cache account;
    private final WriteBufferManager manager;

    public WriteBuffers(long bytes) {
        this.maxBytes = bytes + Math.max(bytes, MIN_OVERDRAFT_BYTES);
        // The Java binding wants a cache to charge write buffers to. A cache of its own keeps a
        // burst of writes from emptying the block cache.
        this.account = new LRUCache(bytes, 0);
        this.manager = new WriteBufferManager(bytes, account, false);
    }

    /** For RocksDB's options. */
    public WriteBufferManager manager() {
        return manager;
    }

    public long usedBytes() {
        return account.getUsage();
    }

    /** Whether a writer has to wait until its column family is flushed. */
    boolean isOverdrawn(RocksDB db) throws RocksDBException {
        // The account is cheap to ask, but also counts flushed buffers that a scan still holds.
        return usedBytes() > maxBytes
                && db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables") > maxBytes;
    }

    @Override
    public void close() {
        manager.close();
        account.close();
    }
}
