package io.mirach.server.store;

import io.mirach.server.store.rocks.WriteBuffers;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Priority;

/**
 * The memory and threads of one data dir's RocksDB. No other dir uses that memory, so a disk that
 * hangs holds only its own. Thread-safe.
 */
final class DirShare implements AutoCloseable {
    private static final int COMPACTIONS = 2;

    /** RocksDB divides so many into one flush and two compactions. */
    static final int JOBS = 1 + COMPACTIONS;

    // Static, as RocksDB's pools are. A dir that hangs is not closed, so its threads are replaced.
    private static final AtomicInteger OPEN = new AtomicInteger();

    private final DirSize size;
    private final Cache blockCache;
    private final WriteBuffers writeBuffers;

    DirShare(DirSize size) {
        this.size = size;
        this.blockCache = new LRUCache(size.blockCacheBytes(), -1, false, 0.5);
        this.writeBuffers = new WriteBuffers(size.writeBufferBytes());
        int dirs = OPEN.incrementAndGet();
        Env.getDefault()
                .incBackgroundThreadsIfNeeded(dirs, Priority.HIGH)
                .incBackgroundThreadsIfNeeded(dirs * COMPACTIONS, Priority.LOW);
    }

    DirSize size() {
        return size;
    }

    Cache blockCache() {
        return blockCache;
    }

    WriteBuffers writeBuffers() {
        return writeBuffers;
    }

    @Override
    public void close() {
        OPEN.decrementAndGet();
        writeBuffers.close();
        blockCache.close();
    }
}
