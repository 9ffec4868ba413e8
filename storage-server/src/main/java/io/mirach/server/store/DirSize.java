package io.mirach.server.store;

import org.jspecify.annotations.NullMarked;

/**
 * How large the store of one data dir is set up. The index and the number of segments grow with the
 * disk, so these do too. See docs/internals/shares.md.
 *
 * @param familyBufferBytes unflushed data of one column family before it is flushed
 * @param rocksFiles that RocksDB keeps open
 * @param segmentFiles that are kept open
 */
@NullMarked
record DirSize(
        long blockCacheBytes,
        long writeBufferBytes,
        long familyBufferBytes,
        long baseLevelBytes,
        long tableBytes,
        long rocksFiles,
        long segmentFiles) {
    private static final long MIB = 1 << 20;
    // Some file systems report exabytes.
    private static final long MAX_DISK_BYTES = 64L << 40;
    // Segments are small: so many are 128 GiB of blocks.
    private static final long MIN_SEGMENT_FILES = 16 << 10;
    // Estimates: a table's reader and properties; a file's inode and dentry in the kernel.
    private static final long OPEN_TABLE_BYTES = 8 << 10;
    private static final long OPEN_SEGMENT_BYTES = 1536;

    /** What a small disk gets, and any disk if memory is short. */
    static DirSize least(StoreConfig config, int dirs) {
        return new DirSize(
                part(config.blockCacheBytes(), dirs, 32 * MIB),
                part(config.writeBufferBytes(), dirs, dirs == 1 ? 128 * MIB : 64 * MIB),
                config.groupWriteBufferBytes(),
                32 * MIB,
                // Files of keys are small: 8 MiB stand for about 800 MiB of blocks.
                8 * MIB,
                config.maxOpenFiles(),
                MIN_SEGMENT_FILES);
    }

    private static long part(long configuredBytes, int dirs, long defaultBytes) {
        return configuredBytes == StoreConfig.AUTOMATIC
                ? defaultBytes
                : Math.max(MIB, configuredBytes / dirs);
    }

    /** This size, raised to what a disk calls for wherever nothing is configured. */
    DirSize forDisk(StoreConfig config, long diskBytes) {
        // So many bytes are 1 MiB per TiB.
        long unit = Math.min(diskBytes, MAX_DISK_BYTES) >> 20;
        long buffers =
                config.writeBufferBytes() == StoreConfig.AUTOMATIC
                        ? Math.max(writeBufferBytes, 32 * unit)
                        : writeBufferBytes;
        return new DirSize(
                config.blockCacheBytes() == StoreConfig.AUTOMATIC
                        ? Math.max(blockCacheBytes, 96 * unit)
                        : blockCacheBytes,
                buffers,
                // Small ones are searched faster, but eight flushes should fill the base level.
                familyBufferBytes * Math.max(1, unit / MIB),
                Math.max(baseLevelBytes, 128 * unit),
                Math.max(tableBytes, 4 * unit),
                // An index that was written in tables of 8 MiB has over 1,100 per TiB.
                Math.max(rocksFiles, 2048 * unit / MIB),
                // The cleaner empties an eighth of a group's segments at once.
                Math.max(segmentFiles, MIN_SEGMENT_FILES * unit / MIB));
    }

    DirSize withFiles(long newRocksFiles, long newSegmentFiles) {
        return new DirSize(
                blockCacheBytes,
                writeBufferBytes,
                familyBufferBytes,
                baseLevelBytes,
                tableBytes,
                newRocksFiles,
                newSegmentFiles);
    }

    /** Outside the heap, at worst: a slow disk takes twice its write buffers. */
    long memoryBytes() {
        return blockCacheBytes
                + 2 * writeBufferBytes
                + rocksFiles * OPEN_TABLE_BYTES
                + segmentFiles * OPEN_SEGMENT_BYTES;
    }

    /** As much of {@code wanted} as so much more memory allows. Levels and tables cost none. */
    DirSize grownTowards(DirSize wanted, long moreBytes) {
        long wantedBytes = wanted.memoryBytes() - memoryBytes();
        if (wantedBytes <= moreBytes) {
            return wanted;
        }
        double part = (double) moreBytes / (double) wantedBytes;
        return new DirSize(
                between(blockCacheBytes, wanted.blockCacheBytes, part),
                between(writeBufferBytes, wanted.writeBufferBytes, part),
                wanted.familyBufferBytes,
                wanted.baseLevelBytes,
                wanted.tableBytes,
                between(rocksFiles, wanted.rocksFiles, part),
                between(segmentFiles, wanted.segmentFiles, part));
    }

    private static long between(long from, long to, double part) {
        return from + (long) ((double) (to - from) * part);
    }
}
