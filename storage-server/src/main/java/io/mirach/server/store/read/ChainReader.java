package io.mirach.server.store.read;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.SegmentGoneException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.read.BlockLookup.Found;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.LoggedStripes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Reads runs of blocks through a chain of layers. A chain of one layer needs no extent records:
 * what RocksDB does not find is a hole. With more layers the extent records say which layer has
 * each block ({@link BlockLayers}). Unless all is in memory, records and blocks are read under one
 * snapshot. {@link RecentWrites} lie on top of all that. Thread-safe.
 */
public final class ChainReader {
    private static final long HOLE = BlockLayers.HOLE;
    private static final int ALWAYS_CACHED_BLOCKS = 4;

    private final ColumnFamily family;
    private final RecentWrites recent;
    private final SealedViews views;
    private final LoggedStripes stripes;
    private final CachedBlocks cached;
    private final CachedExtents extents;
    private final KeptSegments segments;

    public ChainReader(
            ColumnFamily family,
            RecentWrites recent,
            SealedViews views,
            LoggedStripes stripes,
            CachedBlocks cached,
            CachedExtents extents,
            KeptSegments segments) {
        this.family = family;
        this.recent = recent;
        this.views = views;
        this.stripes = stripes;
        this.cached = cached;
        this.extents = extents;
        this.segments = segments;
    }

    public BlocksRead read(
            List<LayerId> chain,
            int blocksPerExtent,
            long firstBlock,
            int blockCount,
            ByteBufAllocator allocator) {
        requireOneExtent(blocksPerExtent, firstBlock, blockCount);
        return SegmentGoneException.retried(
                () -> readNow(chain, blocksPerExtent, firstBlock, blockCount, allocator));
    }

    /** Null unless all blocks are deferred, or all are cached. */
    public BlocksRead fromMemory(
            List<LayerId> chain,
            int blocksPerExtent,
            long firstBlock,
            int blockCount,
            ByteBufAllocator allocator) {
        requireOneExtent(blocksPerExtent, firstBlock, blockCount);
        RecentRun top = recent.run(chain.get(0), firstBlock, blockCount);
        if (top != null) {
            return top.hasGaps() ? null : top.over(BlocksRead.holes(blockCount), allocator);
        }
        Run run =
                chain.size() == 1
                        ? inOneLayer(chain.get(0), firstBlock, blockCount)
                        : inRememberedLayers(chain, blocksPerExtent, firstBlock, blockCount);
        return run == null ? null : run.fromCache(allocator);
    }

    private static void requireOneExtent(int blocksPerExtent, long firstBlock, int blockCount) {
        if (blockCount <= 0
                || firstBlock / blocksPerExtent
                        != (firstBlock + blockCount - 1) / blocksPerExtent) {
            throw new IllegalArgumentException(
                    "read of " + blockCount + " blocks at " + firstBlock + " leaves an extent");
        }
    }

    /** Only for the cache: RocksDB may change meanwhile. Null if the layers are not remembered. */
    private Run inRememberedLayers(
            List<LayerId> chain, int blocksPerExtent, long firstBlock, int blockCount) {
        long token = cached.token();
        long[] layers =
                new BlockLayers(chain, blocksPerExtent, firstBlock, extents, token, views)
                        .remembered(blockCount);
        return layers == null ? null : new Run(firstBlock, layers, true, token);
    }

    private Run inOneLayer(LayerId layer, long firstBlock, int blockCount) {
        long[] layers = new long[blockCount];
        Arrays.fill(layers, layer.value());
        return new Run(firstBlock, layers, false, cached.token());
    }

    private BlocksRead readNow(
            List<LayerId> chain,
            int blocksPerExtent,
            long firstBlock,
            int blockCount,
            ByteBufAllocator allocator) {
        while (true) {
            RecentRun top =
                    chain.isEmpty() ? null : recent.run(chain.get(0), firstBlock, blockCount);
            if (top == null) {
                return readStored(chain, blocksPerExtent, firstBlock, blockCount, allocator);
            }
            BlocksRead below =
                    top.hasGaps()
                            ? readGaps(top, chain, blocksPerExtent, allocator)
                            : BlocksRead.holes(blockCount);
            if (below != null) {
                return top.over(below, allocator);
            }
        }
    }

    /** Null if RocksDB may have newer entries than {@code top}: a part of a write would show. */
    private BlocksRead readGaps(
            RecentRun top, List<LayerId> chain, int blocksPerExtent, ByteBufAllocator allocator) {
        long cacheToken = cached.token();
        BlockLayers search =
                new BlockLayers(
                        chain, blocksPerExtent, top.firstBlock(), extents, cacheToken, views);
        return family.callWithSnapshot(
                "read",
                (db, handle, atSnapshot) -> {
                    if (!recent.isCurrent(top)) {
                        return null;
                    }
                    long[] layers =
                            search.locate(
                                    top.values().length, key -> db.get(handle, atSnapshot, key));
                    top.hide(layers);
                    return new Run(top.firstBlock(), layers, true, cacheToken)
                            .read(db, handle, atSnapshot, allocator);
                });
    }

    private BlocksRead readStored(
            List<LayerId> chain,
            int blocksPerExtent,
            long firstBlock,
            int blockCount,
            ByteBufAllocator allocator) {
        if (chain.size() == 1) {
            Run run = inOneLayer(chain.get(0), firstBlock, blockCount);
            return family.call(
                    "read", (db, handle) -> run.read(db, handle, family.newest(), allocator));
        }
        if (blockCount <= ALWAYS_CACHED_BLOCKS) {
            // Spares the snapshot, which takes a lock that all groups of the data dir share.
            Run run = inRememberedLayers(chain, blocksPerExtent, firstBlock, blockCount);
            BlocksRead found = run == null ? null : run.fromCache(allocator);
            if (found != null) {
                return found;
            }
        }
        long cacheToken = cached.token();
        BlockLayers search =
                new BlockLayers(chain, blocksPerExtent, firstBlock, extents, cacheToken, views);
        return family.callWithSnapshot(
                "read",
                (db, handle, atSnapshot) -> {
                    long[] layers =
                            search.locate(blockCount, key -> db.get(handle, atSnapshot, key));
                    return new Run(firstBlock, layers, true, cacheToken)
                            .read(db, handle, atSnapshot, allocator);
                });
    }

    /** One read of blocks whose layers are known. */
    private final class Run {
        private final long firstBlock;
        private final long[] layers;
        // Whether a block that is not found was announced by an extent record.
        private final boolean announced;
        // From before the snapshot, if there is one.
        private final long cacheToken;
        private final int[] wanted;

        Run(long firstBlock, long[] layers, boolean announced, long cacheToken) {
            this.cacheToken = cacheToken;
            this.firstBlock = firstBlock;
            this.layers = layers;
            this.announced = announced;
            int[] indexes = new int[layers.length];
            int count = 0;
            for (int i = 0; i < layers.length; i++) {
                if (layers[i] != HOLE) {
                    indexes[count++] = i;
                }
            }
            this.wanted = Arrays.copyOf(indexes, count);
        }

        BlocksRead read(
                RocksDB db,
                ColumnFamilyHandle handle,
                ReadOptions options,
                ByteBufAllocator allocator)
                throws RocksDBException {
            if (wanted.length == 0) {
                return BlocksRead.holes(layers.length);
            }
            ByteBuf values = allocator.directBuffer(wanted.length * BlockValue.BYTES);
            BlocksRead result = null;
            try {
                result = fromCache(values);
                if (result != null) {
                    return result;
                }
                List<Found> found = announced ? null : remembered();
                if (found == null) {
                    found =
                            new BlockLookup(
                                            db,
                                            handle,
                                            options,
                                            firstBlock,
                                            layers,
                                            wanted,
                                            toMemory())
                                    .find(values);
                }
                result = gather(found, values);
                if (isWorthCaching(found)) {
                    toCache(result);
                }
                return result;
            } finally {
                if (result == null || result.data() != values) {
                    values.release();
                }
            }
        }

        /** Null unless the cache has all of them. */
        BlocksRead fromCache(ByteBufAllocator allocator) {
            if (wanted.length == 0) {
                return BlocksRead.holes(layers.length);
            }
            ByteBuf values = allocator.directBuffer(wanted.length * Block.BYTES);
            BlocksRead found = fromCache(values);
            if (found == null) {
                values.release();
            }
            return found;
        }

        private BlocksRead fromCache(ByteBuf into) {
            long[] present = new long[(layers.length + Long.SIZE - 1) / Long.SIZE];
            int[] crcs = new int[wanted.length];
            for (int k = 0; k < wanted.length; k++) {
                int i = wanted[k];
                if (!cached.get(layers[i], firstBlock + i, into, crcs, k, cacheToken)) {
                    return null;
                }
                present[i >>> 6] |= 1L << i;
            }
            return new BlocksRead(
                    layers.length, present, crcs, into.writerIndex(wanted.length * Block.BYTES));
        }

        /** Many blocks that lie in the log come from the page cache at little cost. */
        private static boolean isWorthCaching(List<Found> found) {
            if (found.size() <= ALWAYS_CACHED_BLOCKS) {
                return true;
            }
            for (Found each : found) {
                if (each.place() == null) {
                    return true;
                }
            }
            return false;
        }

        private void toCache(BlocksRead read) {
            int k = 0;
            for (int i : wanted) {
                if ((read.present()[i >>> 6] & (1L << i)) != 0) {
                    int index = read.data().readerIndex() + k * Block.BYTES;
                    cached.offer(
                            layers[i],
                            firstBlock + i,
                            read.crcs()[k++],
                            read.data(),
                            index,
                            cacheToken);
                }
            }
        }

        /** To be called before the lookup. What is read at a snapshot may be outdated. */
        private ObjLongConsumer<LoggedStripe> toMemory() {
            if (announced) {
                return (stripe, number) -> {};
            }
            long token = stripes.token();
            return (stripe, number) -> stripes.offer(layers[0], number, stripe, token);
        }

        /** The places of one layer's blocks, if one record in memory has them all; else null. */
        private List<Found> remembered() {
            long number = LoggedStripe.number(firstBlock);
            LoggedStripe stripe =
                    number == LoggedStripe.number(firstBlock + layers.length - 1)
                            ? stripes.remembered(layers[0], number)
                            : null;
            if (stripe == null) {
                return null;
            }
            List<Found> found = new ArrayList<>(layers.length);
            for (int i = 0; i < layers.length; i++) {
                LoggedBlock place = stripe.place(firstBlock + i);
                if (place == null) {
                    return null;
                }
                found.add(Found.inLog(place));
            }
            return found;
        }

        /** Verifies what came and moves the data together, without gaps for headers and holes. */
        private BlocksRead gather(List<Found> found, ByteBuf values) throws RocksDBException {
            long[] present = new long[(layers.length + Long.SIZE - 1) / Long.SIZE];
            int[] crcs = new int[wanted.length];
            int count = 0;
            for (int k = 0; k < wanted.length; k++) {
                int from = k * BlockValue.BYTES;
                int to = BlockValue.HEADER_BYTES + count * Block.BYTES;
                if (found.get(k).place() != null) {
                    int run = readLogged(found, k, values, to, crcs, count);
                    for (int end = k + run; k < end; k++) {
                        present[wanted[k] >>> 6] |= 1L << wanted[k];
                    }
                    k--;
                    count += run;
                    continue;
                }
                if (!isBlock(found.get(k), wanted[k], values, from)) {
                    continue;
                }
                int crc = values.getInt(from + 1);
                if (to != from + BlockValue.HEADER_BYTES) {
                    // A second copy, of some 100 ns a block: cheaper than a composite of parts.
                    values.setBytes(to, values, from + BlockValue.HEADER_BYTES, Block.BYTES);
                }
                if (Checksum.of(values, to, Block.BYTES) != crc) {
                    throw damaged(wanted[k], "fails its checksum");
                }
                present[wanted[k] >>> 6] |= 1L << wanted[k];
                crcs[count++] = crc;
            }
            if (count == 0) {
                return BlocksRead.holes(layers.length);
            }
            values.setIndex(BlockValue.HEADER_BYTES, BlockValue.HEADER_BYTES + count * Block.BYTES);
            return new BlocksRead(layers.length, present, Arrays.copyOf(crcs, count), values);
        }

        /**
         * Reads what lies one behind the other in the log, from the k-th value on, and verifies it.
         * It goes where it belongs, over values that are done with: headers make them longer than
         * the data.
         *
         * @param crcs gets theirs, from {@code count} on
         * @return how many blocks it is
         */
        private int readLogged(
                List<Found> found, int k, ByteBuf values, int to, int[] crcs, int count) {
            LoggedBlock first = found.get(k).place();
            crcs[count] = first.crc();
            int run = 1;
            for (; k + run < found.size(); run++) {
                LoggedBlock next = found.get(k + run).place();
                if (!first.isFollowedBy(next, run)) {
                    break;
                }
                crcs[count + run] = next.crc();
            }
            try {
                if (!segments.read(first, run, values, to)) {
                    // Some of them cannot be read: the others are intact.
                    for (int i = 0; i < run; i++) {
                        if (!segments.read(
                                found.get(k + i).place(), 1, values, to + i * Block.BYTES)) {
                            throw damaged(wanted[k + i], "cannot be read in the log");
                        }
                    }
                }
            } catch (NoSuchFileException e) {
                throw new SegmentGoneException(
                        new LayerId(layers[wanted[k]]), firstBlock + wanted[k]);
            }
            for (int i = 0; i < run; i++) {
                if (Checksum.of(values, to + i * Block.BYTES, Block.BYTES) != crcs[count + i]) {
                    throw damaged(wanted[k + i], "fails its checksum");
                }
            }
            return run;
        }

        private boolean isBlock(Found found, int index, ByteBuf values, int from)
                throws RocksDBException {
            Status.Code code = found.code();
            if (code == Status.Code.NotFound) {
                if (announced) {
                    throw damaged(index, "is lost");
                }
                return false;
            }
            if (StoreException.isUnreadable(code, found.detail())) {
                throw damaged(index, "is damaged on disk: " + found.detail());
            }
            if (code != Status.Code.Ok) {
                throw new RocksDBException(new Status(code, Status.SubCode.None, found.detail()));
            }
            byte format = values.getByte(from);
            if (format == BlockValue.ZERO && found.sizeBytes() == 1) {
                return false;
            }
            if (format != BlockValue.BLOCK || found.sizeBytes() != BlockValue.BYTES) {
                throw damaged(
                        index,
                        format == BlockValue.DAMAGED
                                ? "is marked as damaged"
                                : "has a value of format "
                                        + format
                                        + " and "
                                        + found.sizeBytes()
                                        + " bytes");
            }
            return true;
        }

        private DamagedBlockException damaged(int index, String how) {
            return new DamagedBlockException(new LayerId(layers[index]), firstBlock + index, how);
        }
    }
}
