package io.mirach.server.store;

import io.mirach.server.store.cache.ReadCache;
import io.mirach.server.store.rocks.RocksLibrary;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/**
 * The memory that all data dirs of a process share, so that the process stays bounded whatever the
 * number of dirs and groups. Thread-safe. Close it after the {@link ChunkStores} that use it.
 */
public final class StoreMemory implements AutoCloseable {
    private static final long LOOK_SECONDS = 30;
    // A drain of so much takes some milliseconds. With a quarter of it, most of the gain is gone.
    private static final long MAX_DEFERRED_BYTES = 4 << 20;
    private static final long ALL_DEFERRED_BYTES = Runtime.getRuntime().maxMemory() / 16;

    private final StoreConfig config;
    private final ReadCache readCache;
    private final Cache blockCache;
    private final Cache writeBufferAccount;
    private final WriteBufferManager writeBuffers;
    private final ScheduledExecutorService executor;
    private final AtomicInteger openStores = new AtomicInteger();
    private boolean closed; // Under this.

    /** INVALID_CONFIG if RocksDB's native library cannot be loaded here. */
    public StoreMemory(StoreConfig config) {
        RocksLibrary.load();
        this.config = config;
        this.readCache = new ReadCache(config.readCacheBytes());
        this.blockCache = new LRUCache(config.blockCacheBytes(), -1, false, 0.5);
        // The Java binding wants a cache to charge write buffers to. A cache of its own keeps a
        // burst of writes from emptying the block cache.
        this.writeBufferAccount = new LRUCache(config.writeBufferBytes());
        this.writeBuffers =
                new WriteBufferManager(config.writeBufferBytes(), writeBufferAccount, false);
        this.executor =
                Executors.newSingleThreadScheduledExecutor(
                        task -> {
                            Thread thread = new Thread(task, "store-memory");
                            thread.setDaemon(true);
                            return thread;
                        });
        executor.scheduleWithFixedDelay(
                new FreedMemory()::giveBack, LOOK_SECONDS, LOOK_SECONDS, TimeUnit.SECONDS);
    }

    /** What is in use now, in bytes, by what for; empty after {@link #close}. */
    public synchronized Map<String, Long> usedBytes() {
        return closed
                ? Map.of()
                : Map.of(
                        "block_cache",
                        blockCache.getUsage(),
                        "read_cache",
                        readCache.usedBytes(),
                        "write_buffers",
                        writeBufferAccount.getUsage());
    }

    StoreConfig config() {
        return config;
    }

    void storeOpened() {
        openStores.incrementAndGet();
    }

    void storeClosed() {
        openStores.decrementAndGet();
    }

    /** How much of the heap an open store may take for {@link DeferredWrites}. */
    long deferredBytesPerStore() {
        return Math.min(MAX_DEFERRED_BYTES, ALL_DEFERRED_BYTES / openStores.get());
    }

    ReadCache readCache() {
        return readCache;
    }

    Cache blockCache() {
        return blockCache;
    }

    WriteBufferManager writeBuffers() {
        return writeBuffers;
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        executor.shutdownNow();
        writeBuffers.close();
        writeBufferAccount.close();
        blockCache.close();
        readCache.close();
    }
}
