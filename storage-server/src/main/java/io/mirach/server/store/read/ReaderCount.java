package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.rocks.ColumnFamily;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Counts the blocks with a value in a tree of layers by who reads them, by the extent records
 * alone. From the newest layers downwards: who reads a block of a layer is who begins to read
 * there, and who comes from a layer above that says nothing of the block. Costs, per extent, one
 * pass over its blocks for each layer that has something of it.
 */
public final class ReaderCount {
    private final LayerTree tree;
    private final int blocksPerExtent;
    private final LayerTree.Tally tally;
    private final Readers[] readers;

    /** Who reads each block of an extent; most often the same for all. */
    private static final class Readers {
        private final int blocks;
        // Of full length only once the blocks have differed.
        private int[] each = new int[1];
        private boolean same;

        Readers(int blocksPerExtent) {
            this.blocks = blocksPerExtent;
        }

        void set(int all) {
            each[0] = all;
            same = true;
        }

        int of(int block) {
            return each[same ? 0 : block];
        }

        void spread() {
            if (same) {
                each = each.length == blocks ? each : Arrays.copyOf(each, blocks);
                Arrays.fill(each, each[0]);
                same = false;
            }
        }
    }

    private ReaderCount(LayerTree tree, int blocksPerExtent, LayerTree.Tally tally) {
        this.tree = tree;
        this.blocksPerExtent = blocksPerExtent;
        this.tally = tally;
        this.readers = new Readers[tree.layers().size()];
        Arrays.setAll(readers, i -> new Readers(blocksPerExtent));
    }

    /**
     * Counts a stretch of all layers.
     *
     * @return where to go on; empty at the end
     */
    public static OptionalLong run(
            ColumnFamily family,
            LayerTree tree,
            int blocksPerExtent,
            long fromExtent,
            int maxExtents,
            LayerTree.Tally tally) {
        return family.callWithSnapshot(
                "count of blocks",
                (db, handle, atSnapshot) ->
                        new ReaderCount(tree, blocksPerExtent, tally)
                                .count(db, handle, atSnapshot, fromExtent, maxExtents));
    }

    private OptionalLong count(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions atSnapshot,
            long fromExtent,
            int maxExtents)
            throws RocksDBException {
        // What is counted is not what clients read: leave the cache to them.
        atSnapshot.setFillCache(false);
        List<LayerId> layers = tree.layers().stream().map(LayerTree.Layer::layer).toList();
        Map<LayerId, ExtentCursor> cursors = new HashMap<>();
        try {
            for (LayerId layer : OccupiedLayers.among(layers, db, handle, atSnapshot)) {
                cursors.put(layer, new ExtentCursor(db, handle, atSnapshot, layer, fromExtent, -1));
            }
            for (int counted = 0; ; counted++) {
                long extent = ExtentCursor.END;
                for (ExtentCursor cursor : cursors.values()) {
                    extent = Math.min(extent, cursor.extent());
                }
                if (extent == ExtentCursor.END) {
                    return OptionalLong.empty();
                }
                if (counted == maxExtents) {
                    return OptionalLong.of(extent);
                }
                count(cursors, extent);
            }
        } finally {
            cursors.values().forEach(ExtentCursor::close);
        }
    }

    private void count(Map<LayerId, ExtentCursor> cursors, long extent) throws RocksDBException {
        for (int i = 0; i < readers.length; i++) {
            readers[i].set(tree.layers().get(i).readers());
        }
        for (int i = 0; i < readers.length; i++) {
            LayerTree.Layer layer = tree.layers().get(i);
            ExtentCursor cursor = cursors.get(layer.layer());
            ExtentRecord held =
                    cursor != null && cursor.extent() == extent
                            ? cursor.next(blocksPerExtent)
                            : ExtentRecord.empty(blocksPerExtent);
            if (tally.takes(extent)) {
                tell(layer, readers[i], held.present());
            }
            if (layer.below().isPresent()) {
                lookThrough(readers[i], held, readers[layer.below().getAsInt()]);
            }
        }
    }

    private void tell(LayerTree.Layer layer, Readers who, Bitmap present) {
        if (who.same) {
            int blocks = present.cardinality();
            if (blocks > 0) {
                tally.add(layer, who.of(0), blocks);
            }
            return;
        }
        for (int block = present.nextSet(0); block < blocksPerExtent; ) {
            int first = block;
            int reader = who.of(block);
            do {
                block++;
            } while (block < blocksPerExtent && present.get(block) && who.of(block) == reader);
            tally.add(layer, reader, block - first);
            block = present.nextSet(block);
        }
    }

    /** Those who find nothing in a layer go on to the one below. */
    private void lookThrough(Readers above, ExtentRecord held, Readers below) {
        boolean allPass = held.present().isEmpty() && held.zero().isEmpty();
        if (allPass && above.same && below.same) {
            below.set(tree.joined(below.of(0), above.of(0)));
            return;
        }
        below.spread();
        for (int block = 0; block < blocksPerExtent; block++) {
            if (!held.isPresent(block) && !held.isZero(block)) {
                below.each[block] = tree.joined(below.each[block], above.of(block));
            }
        }
    }
}
