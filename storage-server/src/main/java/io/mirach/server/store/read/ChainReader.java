package io.mirach.server.store.read;

import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.SegmentGoneException;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.LoggedStripes;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads runs of blocks, each block from the newest layer that has it, all at one moment and
 * verified. A read first finds the places ({@link BlockLookup}), in memory or else in RocksDB. Then
 * it fetches the data ({@link PendingRead}), from the cache or else from the disk. The caller owns
 * the buffer of what is returned. Thread-safe.
 */
public final class ChainReader {
    private final ColumnFamily family;
    private final RecordVersion version;
    private final CachedExtents extents;
    private final SealedViews views;
    private final LoggedStripes stripes;
    private final CachedBlocks cached;
    private final KeptSegments segments;
    private final LongConsumer fromDisk;

    /**
     * @param fromDisk is told how many bytes each read needs from the disk
     */
    public ChainReader(
            ColumnFamily family,
            RecordVersion version,
            CachedExtents extents,
            SealedViews views,
            LoggedStripes stripes,
            CachedBlocks cached,
            KeptSegments segments,
            LongConsumer fromDisk) {
        this.family = family;
        this.version = version;
        this.extents = extents;
        this.views = views;
        this.stripes = stripes;
        this.cached = cached;
        this.segments = segments;
        this.fromDisk = fromDisk;
    }

    /** Finds the blocks without waiting for a disk; null unless their places are in memory. */
    public @Nullable PendingRead tryBegin(BlockRun run, ByteBufAllocator allocator) {
        BlockLookup lookup = new BlockLookup(run, version, extents, views, stripes);
        return lookup.inMemory() ? pending(lookup, allocator) : null;
    }

    /**
     * Finds the blocks, also in RocksDB.
     *
     * @throws DamagedBlockException if a block with a value of its own is not intact
     */
    public PendingRead begin(BlockRun run, ByteBufAllocator allocator) {
        BlockLookup lookup = new BlockLookup(run, version, extents, views, stripes);
        if (!lookup.withoutSnapshot(
                key -> family.call("read", (db, handle) -> db.get(handle, key)))) {
            family.callWithSnapshot(
                    "read",
                    (db, handle, atSnapshot) -> {
                        lookup.in(key -> db.get(handle, atSnapshot, key));
                        return null;
                    });
        }
        return pending(lookup, allocator);
    }

    private PendingRead pending(BlockLookup lookup, ByteBufAllocator allocator) {
        PendingRead read = new PendingRead(lookup, cached, segments, allocator);
        fromDisk.accept(read.missingBytes());
        return read;
    }

    /** Finds, fetches and verifies the blocks. */
    public BlocksRead read(BlockRun run, ByteBufAllocator allocator) {
        return SegmentGoneException.retried(
                () -> {
                    PendingRead read = begin(run, allocator);
                    read.fromDisk().fetch();
                    return read.finish();
                });
    }
}
