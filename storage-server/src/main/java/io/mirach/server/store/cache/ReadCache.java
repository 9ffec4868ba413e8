package io.mirach.server.store.cache;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/** The memory that the {@link CachedBlocks} of a process share. It grows with use. Thread-safe. */
public final class ReadCache implements AutoCloseable {
    private static final long GIB = 1L << 30;
    // Each has a lock of its own, and at most 1 GiB.
    private static final int MIN_SHARDS = 64;
    private static final int MEMORY_PART = 16;

    private final CacheShard[] shards;
    private final AtomicLong owners = new AtomicLong();
    private final long fullBytes;
    private long capacityBytes; // Under this.

    /**
     * @param bytes at most; 0 caches nothing
     */
    public ReadCache(long bytes) {
        fullBytes = bytes;
        capacityBytes = bytes;
        long cells = bytes / CacheShard.CELL_BYTES;
        shards = new CacheShard[(int) Math.min(cells, Math.max(MIN_SHARDS, bytes / GIB + 1))];
        Arrays.setAll(shards, i -> new CacheShard((int) (cells / shards.length)));
    }

    /** The memory of this machine, or of the container. */
    public static long machineBytes() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                .getTotalMemorySize();
    }

    /** What a node takes unless it is told otherwise. */
    public static long defaultBytes() {
        return NativeMemory.IS_LAZY ? defaultBytes(machineBytes()) : 0;
    }

    static long defaultBytes(long machineBytes) {
        return machineBytes < 6 * GIB ? 0 : Math.min(4 * GIB, machineBytes / MEMORY_PART);
    }

    /**
     * Shrinks a cache of the default size, so that it shares its part of the memory with the caches
     * of the index. It keeps a quarter, and never grows again. To shrink empties it.
     */
    public synchronized void yieldTo(long indexBytes, long machineBytes) {
        long bytes = Math.max(fullBytes / 4, machineBytes / MEMORY_PART - indexBytes);
        if (indexBytes > 0 && bytes < capacityBytes) {
            capacityBytes = bytes;
            for (CacheShard shard : shards) {
                shard.resize((int) Math.max(1, bytes / CacheShard.CELL_BYTES / shards.length));
            }
        }
    }

    public synchronized long capacityBytes() {
        return capacityBytes;
    }

    boolean isOn() {
        return shards.length > 0;
    }

    /** A number under which no block was cached yet. */
    long newOwner() {
        return owners.incrementAndGet();
    }

    CacheShard shard(long owner, long block) {
        return shards[
                (int)
                        ((CacheShard.hash(owner, block) >>> Integer.SIZE) * shards.length
                                >>> Integer.SIZE)];
    }

    public long usedBytes() {
        return Arrays.stream(shards).mapToLong(CacheShard::usedBytes).sum();
    }

    /** Gives the memory back. Later calls find nothing. */
    @Override
    public void close() {
        Arrays.stream(shards).forEach(CacheShard::close);
    }
}
