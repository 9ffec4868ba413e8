package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Finds the layers that have blocks of one extent, in one state, by the extent records. Of all but
 * the newest layer it remembers them ({@link SealedViews}).
 */
final class BlockLayers {
    /** Stands for no layer. */
    static final long HOLE = 0;

    private final RocksDB db;
    private final ColumnFamilyHandle handle;
    private final ReadOptions atSnapshot;
    private final List<LayerId> chain;
    private final int blocksPerExtent;
    private final SealedViews views;

    BlockLayers(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions atSnapshot,
            List<LayerId> chain,
            int blocksPerExtent,
            SealedViews views) {
        this.db = db;
        this.handle = handle;
        this.atSnapshot = atSnapshot;
        this.chain = chain;
        this.blocksPerExtent = blocksPerExtent;
        this.views = views;
    }

    /**
     * The layer that has each block, or {@link #HOLE}.
     *
     * @param token of the views, asked for before the state was taken
     */
    long[] locate(long firstBlock, int blockCount, long token) throws RocksDBException {
        long[] layers = new long[blockCount];
        long extent = firstBlock / blocksPerExtent;
        int firstInExtent = (int) (firstBlock % blocksPerExtent);
        Optional<ExtentRecord> newest = record(chain.get(0), extent);
        Optional<SealedViews.View> older = Optional.empty();
        for (int i = 0; i < blockCount; i++) {
            int bit = firstInExtent + i;
            if (newest.isPresent() && newest.get().isPresent(bit)) {
                layers[i] = chain.get(0).value();
            } else if (chain.size() > 1 && (newest.isEmpty() || !newest.get().isZero(bit))) {
                if (older.isEmpty()) {
                    older = Optional.of(older(extent, token));
                }
                layers[i] = older.get().layer(bit);
            }
        }
        return layers;
    }

    private SealedViews.View older(long extent, long token) throws RocksDBException {
        Optional<SealedViews.View> known = views.find(chain.get(1), extent, token);
        if (known.isPresent()) {
            return known.get();
        }
        SealedViews.View view = look(extent);
        views.keep(chain.get(1), extent, token, view);
        return view;
    }

    private SealedViews.View look(long extent) throws RocksDBException {
        long[] layers = new long[chain.size() - 1];
        int count = 0;
        short[] indexes = new short[blocksPerExtent];
        Bitmap decided = new Bitmap(blocksPerExtent);
        for (LayerId layer : chain.subList(1, chain.size())) {
            Optional<ExtentRecord> found = record(layer, extent);
            if (found.isEmpty()) {
                continue;
            }
            Bitmap shown = new Bitmap(blocksPerExtent);
            shown.addAllExcept(found.get().present(), decided);
            int bit = shown.nextSet(0);
            if (bit < blocksPerExtent) {
                layers[count++] = layer.value();
            }
            for (; bit < blocksPerExtent; bit = shown.nextSet(bit + 1)) {
                indexes[bit] = (short) count;
            }
            decided.addAll(found.get().present());
            decided.addAll(found.get().zero());
        }
        return new SealedViews.View(Arrays.copyOf(layers, count), indexes);
    }

    private Optional<ExtentRecord> record(LayerId layer, long extent) throws RocksDBException {
        byte[] found = db.get(handle, atSnapshot, ChunkKeys.extent(layer.value(), extent));
        return found == null
                ? Optional.empty()
                : Optional.of(ExtentRecord.decode(Unpooled.wrappedBuffer(found), blocksPerExtent));
    }
}
