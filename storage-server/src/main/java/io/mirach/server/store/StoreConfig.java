package io.mirach.server.store;

import io.mirach.server.store.cache.ReadCache;
import java.time.Duration;

/**
 * Settings of the stores of one process. Defaults stand in {@link #defaults}. The first three may
 * be {@link #AUTOMATIC}.
 *
 * @param blockCacheBytes cache of keys, indexes and filters, divided among the data dirs
 * @param readCacheBytes cache of blocks that were read, over all data dirs; 0 for none
 * @param writeBufferBytes unflushed data, divided among the data dirs; beyond its part a dir
 *     flushes
 * @param groupWriteBufferBytes unflushed data of one column family before it is flushed; for each
 *     TiB of the disk
 * @param blobFileBytes a file of blocks is closed at this size
 * @param backgroundJobs threads per data dir that flush and compact
 * @param maxOpenFiles files that one data dir's RocksDB keeps open at most; more on a large disk
 * @param reclaimBytesPerSecond how fast a data dir moves blocks to give the space of deleted ones
 *     back, unless room is scarce
 * @param defragmentAfter how long a scattered extent must be unchanged before an idle disk rewrites
 *     it; zero for never
 * @param flushOnClose whether closing makes everything durable; false leaves the state that a
 *     killed process leaves
 */
public record StoreConfig(
        long blockCacheBytes,
        long readCacheBytes,
        long writeBufferBytes,
        long groupWriteBufferBytes,
        long blobFileBytes,
        int backgroundJobs,
        int maxOpenFiles,
        long reclaimBytesPerSecond,
        Duration defragmentAfter,
        boolean flushOnClose) {
    /** {@link StoreMemory} chooses the size, by the disks and the memory. */
    public static final long AUTOMATIC = -1;

    private static final long MIB = 1 << 20;

    public StoreConfig {
        if (blockCacheBytes != AUTOMATIC && blockCacheBytes < MIB) {
            throw new IllegalArgumentException("limits.block-cache: at least 1MiB");
        }
        if (readCacheBytes < AUTOMATIC || readCacheBytes > ReadCache.machineBytes()) {
            throw new IllegalArgumentException(
                    "limits.read-cache: at most the "
                            + ReadCache.machineBytes() / MIB
                            + "MiB that this machine has");
        }
        if (writeBufferBytes != AUTOMATIC && writeBufferBytes < MIB) {
            throw new IllegalArgumentException("limits.write-buffers: at least 1MiB");
        }
        if (groupWriteBufferBytes < MIB / 16) {
            throw new IllegalArgumentException(
                    "a write buffer per group of " + groupWriteBufferBytes + " bytes");
        }
        if (reclaimBytesPerSecond < MIB) {
            throw new IllegalArgumentException("limits.reclaim-rate: at least 1MiB");
        }
        if (blobFileBytes < MIB / 16 || backgroundJobs < 1 || maxOpenFiles < 64) {
            throw new IllegalArgumentException(
                    "store limits are too small: blob file "
                            + blobFileBytes
                            + ", background jobs "
                            + backgroundJobs
                            + ", open files "
                            + maxOpenFiles);
        }
    }

    /** What a node runs with. */
    public static StoreConfig defaults() {
        return new StoreConfig(
                AUTOMATIC,
                AUTOMATIC,
                AUTOMATIC,
                16 * MIB,
                128 * MIB,
                DirShare.JOBS,
                1024,
                32 * MIB,
                Duration.ofHours(1),
                true);
    }
}
