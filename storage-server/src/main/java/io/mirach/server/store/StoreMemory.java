package io.mirach.server.store;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.cache.ReadCache;
import io.mirach.server.store.rocks.RocksLibrary;
import io.mirach.server.store.segment.StripeRecords;
import java.lang.management.ManagementFactory;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/**
 * The memory and the descriptors of all stores of a process, divided among its data dirs. A dir
 * that comes later gets as much memory as the others, since RocksDB's caches cannot shrink.
 * Thread-safe. Close it after the {@link ChunkStores} that use it.
 */
public final class StoreMemory implements AutoCloseable {
    private static final long LOOK_SECONDS = 30;
    // The caches of a store's records take 10 MiB when full. All stores get a sixth of the heap.
    private static final long FULL_CACHES =
            Math.max(1, Runtime.getRuntime().maxMemory() / 6 / (10 << 20));
    // The deletion of a layer looks at all of them.
    private static final int MAX_STRIPE_RECORDS =
            Integer.getInteger("mirach.stripeRecords", 128 << 10);
    private static final long MIN_SHARE_BYTES = 1 << 20;
    // Segments are small: so many are 128 GiB of blocks.
    private static final int MAX_OPEN_SEGMENTS =
            Integer.getInteger("mirach.openSegments", 16 << 10);

    private final StoreConfig config;
    private final ReadCache readCache;
    private final int dirs;
    private final long maxDescriptors;
    private final Set<DirShare> shares = new HashSet<>(); // Under this.
    private final ScheduledExecutorService executor;
    private final AtomicInteger openStores = new AtomicInteger();
    private boolean closed; // Under this.

    /** For one data dir. */
    public StoreMemory(StoreConfig config) {
        this(config, 1);
    }

    /** INVALID_CONFIG if RocksDB's native library cannot be loaded here. */
    public StoreMemory(StoreConfig config, int dirs) {
        this(
                config,
                dirs,
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os
                        ? os.getMaxFileDescriptorCount()
                        : Long.MAX_VALUE);
    }

    StoreMemory(StoreConfig config, int dirs, long maxDescriptors) {
        RocksLibrary.load();
        this.config = config;
        this.readCache = new ReadCache(config.readCacheBytes());
        this.dirs = dirs;
        this.maxDescriptors = maxDescriptors;
        this.executor = Scheduler.timer("store-memory");
        executor.scheduleWithFixedDelay(
                new FreedMemory()::giveBack, LOOK_SECONDS, LOOK_SECONDS, TimeUnit.SECONDS);
    }

    /** What is in use now, in bytes, by what for; empty after {@link #close}. */
    public synchronized Map<String, Long> usedBytes() {
        return closed
                ? Map.of()
                : Map.of(
                        "block_cache",
                        shares.stream().mapToLong(dir -> dir.blockCache().getUsage()).sum(),
                        "read_cache",
                        readCache.usedBytes(),
                        "write_buffers",
                        shares.stream().mapToLong(dir -> dir.writeBuffers().usedBytes()).sum());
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

    /** How many records a cache of one store may keep: {@code most}, or fewer among many stores. */
    IntSupplier cacheCapacity(int most) {
        return () -> {
            int stores = openStores.get();
            return stores <= FULL_CACHES ? most : (int) (most * FULL_CACHES / stores);
        };
    }

    /** How many records of places a data dir may keep: all dirs get an eighth of the heap. */
    int stripeRecordsPerDir() {
        long bytes = Runtime.getRuntime().maxMemory() / 8 / dirs;
        return (int) Math.min(MAX_STRIPE_RECORDS, bytes / StripeRecords.MAX_RECORD_BYTES);
    }

    ReadCache readCache() {
        return readCache;
    }

    long writeBufferBytesPerDir() {
        return Math.max(MIN_SHARE_BYTES, config.writeBufferBytes() / dirs);
    }

    synchronized DirShare takeShare() {
        DirShare share =
                new DirShare(
                        Math.max(MIN_SHARE_BYTES, config.blockCacheBytes() / dirs),
                        writeBufferBytesPerDir());
        shares.add(share);
        return share;
    }

    synchronized void giveBack(DirShare share) {
        if (shares.remove(share)) {
            share.close();
        }
    }

    /** The other half is for logs and connections. */
    private synchronized long descriptorsPerDir() {
        return maxDescriptors / 2 / Math.max(dirs, shares.size());
    }

    /** How many files a RocksDB may keep open that is opened now. */
    int rocksFilesPerDir() {
        return (int) Math.min(config.maxOpenFiles(), descriptorsPerDir() / 2);
    }

    /** How many segments a dir may keep open now, besides the files of its RocksDB. */
    long segmentFilesBeside(int rocksFiles) {
        return Math.max(1, Math.min(MAX_OPEN_SEGMENTS, descriptorsPerDir() - rocksFiles));
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        executor.shutdownNow();
        readCache.close();
    }
}
