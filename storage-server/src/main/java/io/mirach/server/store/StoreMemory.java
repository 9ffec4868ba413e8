package io.mirach.server.store;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.cache.ReadCache;
import io.mirach.server.store.rocks.RocksLibrary;
import io.mirach.server.store.segment.StripeRecords;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory and the descriptors of all stores of a process, divided among its data dirs. A dir
 * that comes later gets its least size on top, since RocksDB's caches cannot shrink. Thread-safe.
 * Close it after the {@link ChunkStores} that use it.
 */
public final class StoreMemory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreMemory.class);
    private static final long MIB = 1 << 20;
    private static final long LOOK_SECONDS = 30;
    // The caches of a store's records take 10 MiB when full. All stores get a sixth of the heap.
    private static final long FULL_CACHES =
            Math.max(1, Runtime.getRuntime().maxMemory() / 6 / (10 << 20));
    // The deletion of a layer looks at all of them.
    private static final int MAX_STRIPE_RECORDS =
            Integer.getInteger("mirach.stripeRecords", 128 << 10);
    // For benchmarks of cold reads.
    private static final int MAX_OPEN_SEGMENTS =
            Integer.getInteger("mirach.openSegments", Integer.MAX_VALUE);
    // An estimate. All open segments get a sixteenth of the heap.
    private static final long OPEN_SEGMENT_HEAP_BYTES = 512;

    private final StoreConfig config;
    private final ReadCache readCache;
    private final int dirs;
    private final ProcessLimits limits;
    private final DirSize least;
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
        this(config, dirs, ProcessLimits.read());
    }

    StoreMemory(StoreConfig config, int dirs, ProcessLimits limits) {
        RocksLibrary.load();
        this.config = config;
        this.dirs = dirs;
        this.limits = limits;
        this.least = DirSize.least(config, dirs);
        this.readCache = new ReadCache(fullReadCacheBytes());
        this.executor = Scheduler.timer("store-memory");
        executor.scheduleWithFixedDelay(
                new FreedMemory()::giveBack, LOOK_SECONDS, LOOK_SECONDS, TimeUnit.SECONDS);
    }

    /** What a node needs under load if nothing grows with its disks, without the read cache. */
    public static long leastNodeBytes(int dirs) {
        return (1024 + 320L * dirs) * MIB;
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

    /** At least. Where they grow with the disk, they stay far below its reserve. */
    long writeBufferBytesPerDir() {
        return least.writeBufferBytes();
    }

    /**
     * @param diskBytes {@code Long.MAX_VALUE} if unknown
     */
    synchronized DirShare takeShare(long diskBytes) {
        int count = Math.max(dirs, shares.size() + 1);
        DirSize wanted = least.forDisk(config, diskBytes == Long.MAX_VALUE ? 0 : diskBytes);
        long descriptors = descriptorsPerDir(count);
        long leastRocksFiles = Math.min(least.rocksFiles(), descriptors / 2);
        long rocksFiles =
                clamp(descriptors - least.segmentFiles(), leastRocksFiles, wanted.rocksFiles());
        long heapFiles = limits.heapBytes() / 16 / OPEN_SEGMENT_HEAP_BYTES / count;
        long segmentFiles =
                clamp(
                        Math.min(heapFiles, descriptors - rocksFiles),
                        least.segmentFiles(),
                        wanted.segmentFiles());
        wanted = wanted.withFiles(rocksFiles, segmentFiles);
        // The other half is for the kernel, which caches the index and the inodes.
        long spareBytes = Math.max(0, limits.memoryBytes() - neededBytes(count)) / 2;
        long moreBytes = clamp(spareBytes - grownBytes(), 0, spareBytes / count);
        DirSize size =
                least.withFiles(leastRocksFiles, least.segmentFiles())
                        .grownTowards(wanted, moreBytes);
        if (!size.equals(wanted)) {
            LOG.info(
                    "Memory is short for a disk of {} GiB: its index gets {} MiB instead of {}",
                    diskBytes >> 30,
                    size.memoryBytes() / MIB,
                    wanted.memoryBytes() / MIB);
        }
        DirShare share = new DirShare(size);
        shares.add(share);
        if (config.readCacheBytes() == StoreConfig.AUTOMATIC) {
            readCache.yieldTo(grownBytes(), limits.memoryBytes());
        }
        return share;
    }

    private static long clamp(long value, long min, long max) {
        return Math.max(min, Math.min(value, max));
    }

    /** What the dirs have beyond their least size. */
    private long grownBytes() {
        return shares.stream()
                .mapToLong(dir -> Math.max(0, dir.size().memoryBytes() - least.memoryBytes()))
                .sum();
    }

    private long fullReadCacheBytes() {
        return config.readCacheBytes() == StoreConfig.AUTOMATIC
                ? limits.readCacheBytes()
                : config.readCacheBytes();
    }

    /** What the node takes if nothing grows: more than the manual says, if it is set up so. */
    private long neededBytes(int count) {
        long perDir = least.blockCacheBytes() + 2 * least.writeBufferBytes() + 16 * MIB;
        // The rest is for code, stacks and the collector's tables.
        long configured = limits.heapBytes() + limits.directBytes() + count * perDir + 272 * MIB;
        return Math.max(leastNodeBytes(count), configured) + fullReadCacheBytes();
    }

    synchronized void giveBack(DirShare share) {
        if (shares.remove(share)) {
            share.close();
        }
    }

    /** The other half is for logs and connections. */
    private long descriptorsPerDir(int count) {
        return limits.descriptors() / 2 / count;
    }

    /** How many segments a dir may keep open now, besides the files of its RocksDB. */
    synchronized long segmentFiles(DirSize size) {
        long left = descriptorsPerDir(Math.max(dirs, shares.size())) - size.rocksFiles();
        return clamp(left, 1, Math.min(MAX_OPEN_SEGMENTS, size.segmentFiles()));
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
