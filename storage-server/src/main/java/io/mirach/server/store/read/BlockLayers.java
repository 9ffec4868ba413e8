package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/**
 * Finds the layers that have the blocks of one read, by the records of their extent. The newest
 * layer's record is remembered in {@link CachedExtents}, what the others say in {@link
 * SealedViews}. To be made before the read takes its snapshot.
 */
final class BlockLayers {
    /** Stands for no layer. */
    static final long HOLE = 0;

    /** RocksDB at a snapshot. */
    interface Stored {
        /** Null if the key has no value. */
        byte[] get(byte[] key) throws RocksDBException;
    }

    private final List<LayerId> chain;
    private final int blocksPerExtent;
    private final long extent;
    private final int firstInExtent;
    private final int blockCount;
    private final CachedExtents extents;
    private final long cacheToken;
    private final SealedViews views;
    private final long viewToken;

    /**
     * @param run through several layers
     */
    BlockLayers(BlockRun run, CachedExtents extents, long cacheToken, SealedViews views) {
        this.chain = run.chain();
        this.blocksPerExtent = run.blocksPerExtent();
        this.extent = run.firstBlock() / blocksPerExtent;
        this.firstInExtent = (int) (run.firstBlock() % blocksPerExtent);
        this.blockCount = run.blockCount();
        this.extents = extents;
        this.cacheToken = cacheToken;
        this.views = views;
        this.viewToken = views.token();
    }

    /** The layer that has each block, or {@link #HOLE}. */
    long[] locate(Stored stored) throws RocksDBException {
        ExtentRecord newest = newest(stored);
        return layers(newest, decides(newest) ? null : older(stored));
    }

    /** The same by what is remembered; null if that is not enough. */
    long[] remembered() {
        ExtentRecord newest = extents.get(chain.get(0).value(), extent, cacheToken);
        if (newest == null) {
            return null;
        }
        if (decides(newest)) {
            return layers(newest, null);
        }
        return views.find(chain, extent, viewToken)
                .map(older -> layers(newest, older))
                .orElse(null);
    }

    /** Whether no older layer shows through. */
    private boolean decides(ExtentRecord newest) {
        for (int bit = firstInExtent; bit < firstInExtent + blockCount; bit++) {
            if (!newest.isPresent(bit) && !newest.isZero(bit)) {
                return false;
            }
        }
        return true;
    }

    /**
     * @param older null if the newest layer decides
     */
    private long[] layers(ExtentRecord newest, SealedViews.View older) {
        long[] layers = new long[blockCount];
        for (int i = 0; i < blockCount; i++) {
            int bit = firstInExtent + i;
            if (newest.isPresent(bit)) {
                layers[i] = chain.get(0).value();
            } else if (older != null && !newest.isZero(bit)) {
                layers[i] = older.layer(bit);
            }
        }
        return layers;
    }

    private ExtentRecord newest(Stored stored) throws RocksDBException {
        LayerId layer = chain.get(0);
        ExtentRecord found = extents.get(layer.value(), extent, cacheToken);
        if (found == null) {
            found = record(layer, stored).orElseGet(() -> ExtentRecord.empty(blocksPerExtent));
            extents.offer(layer.value(), extent, found, cacheToken);
        }
        return found;
    }

    private SealedViews.View older(Stored stored) throws RocksDBException {
        Optional<SealedViews.View> known = views.find(chain, extent, viewToken);
        if (known.isPresent()) {
            return known.get();
        }
        SealedViews.View view = look(stored);
        views.keep(chain, extent, viewToken, view);
        return view;
    }

    private SealedViews.View look(Stored stored) throws RocksDBException {
        long[] layers = new long[chain.size() - 1];
        int count = 0;
        short[] indexes = new short[blocksPerExtent];
        Bitmap decided = new Bitmap(blocksPerExtent);
        for (LayerId layer : chain.subList(1, chain.size())) {
            Optional<ExtentRecord> found = record(layer, stored);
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

    private Optional<ExtentRecord> record(LayerId layer, Stored stored) throws RocksDBException {
        byte[] found = stored.get(ChunkKeys.extent(layer.value(), extent));
        return found == null
                ? Optional.empty()
                : Optional.of(ExtentRecord.decode(Unpooled.wrappedBuffer(found), blocksPerExtent));
    }
}
