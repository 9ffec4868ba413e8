package io.mirach.server.store.copy;

import io.mirach.server.store.format.ExtentRecord;
import java.util.BitSet;
import java.util.TreeMap;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * What the journal says of a stretch of extents. The stretch ends where its memory is used up; the
 * next one reads the journal again. Immutable once read.
 */
final class ChangedBlocks {
    private final BlockSizes sizes;
    private final long since;
    private final ExtentKey from;
    private final int maxExtents;
    private final TreeMap<ExtentKey, BitSet> changed = new TreeMap<>();
    private ExtentKey end = ExtentKey.END;
    private long notedBlocks;
    private boolean reaches;

    ChangedBlocks(BlockSizes sizes, long since, ExtentKey from, int maxExtents) {
        this.sizes = sizes;
        this.since = since;
        this.from = from;
        this.maxExtents = maxExtents;
    }

    ChangedBlocks read(RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        reaches =
                since >= 0
                        && ChangeJournal.read(
                                db,
                                handle,
                                options,
                                since,
                                (index, layer, first, end) -> add(layer, first, end));
        if (!reaches) {
            changed.clear();
            end = ExtentKey.END;
        }
        return this;
    }

    private void add(long layer, long firstBlock, long endBlock) {
        if (!sizes.has(layer)) {
            return;
        }
        notedBlocks += endBlock - firstBlock;
        int size = sizes.blocksPerExtent(layer);
        for (long extent = firstBlock / size; extent * size < endBlock; extent++) {
            ExtentKey key = new ExtentKey(layer, extent);
            if (covers(key)) {
                long start = extent * size;
                changed.computeIfAbsent(key, any -> new BitSet())
                        .set(
                                (int) Math.max(0, firstBlock - start),
                                (int) Math.min(size, endBlock - start));
                if (changed.size() > maxExtents) {
                    end = changed.pollLastEntry().getKey();
                }
            }
        }
    }

    boolean covers(ExtentKey key) {
        return !key.isBefore(from) && key.isBefore(end);
    }

    /** No more blocks than these have changed, in all stretches together. */
    long atMost() {
        return reaches ? notedBlocks : Long.MAX_VALUE;
    }

    /** The blocks with a value that may have changed: all, where the journal does not tell. */
    BitSet in(ExtentKey key, ExtentRecord record) {
        if (record.lastChangedIndex() <= since) {
            return new BitSet();
        }
        BitSet blocks = record.present().toBitSet();
        if (reaches && covers(key)) {
            blocks.and(changed.getOrDefault(key, new BitSet()));
        }
        return blocks;
    }
}
