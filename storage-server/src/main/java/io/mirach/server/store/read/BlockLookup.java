package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.read.BlockLayers.Stored;
import io.mirach.server.store.segment.LoggedStripes;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Finds the blocks of one read, as they are at one moment: the layer of each, then its place in a
 * segment, and a value only if it has no place. To be made before the read takes its snapshot.
 */
final class BlockLookup {
    private static final byte[] NO_PLACES = {};

    final BlockRun run;
    // By block of the run. One with neither a place nor a value is a hole.
    final @Nullable LoggedBlock[] places;
    final byte[] @Nullable [] values;
    private long[] layers;

    private final LoggedStripes stripes;
    private final RecordVersion version;
    private final long token;
    // A chain of one layer needs no extent records: what it does not have is a hole.
    private final @Nullable BlockLayers search;

    BlockLookup(
            BlockRun run,
            RecordVersion version,
            CachedExtents extents,
            SealedViews views,
            LoggedStripes stripes) {
        this.run = run;
        this.stripes = stripes;
        this.version = version;
        this.token = version.token();
        this.search = run.chain().size() == 1 ? null : new BlockLayers(run, extents, token, views);
        this.places = new LoggedBlock[run.blockCount()];
        this.values = new byte[run.blockCount()][];
        this.layers = new long[run.blockCount()];
        Arrays.fill(layers, run.chain().get(0).value());
    }

    LayerId layer(int i) {
        return new LayerId(layers[i]);
    }

    long block(int i) {
        return run.firstBlock() + i;
    }

    /** Returns false unless the records in memory give each block a place, or no layer. */
    boolean inMemory() {
        return withoutSnapshot(null);
    }

    /**
     * The same, but reads the stripes that are not in memory. They are of one moment if no commit
     * has changed any record meanwhile.
     *
     * @param newest gets a key's current value, or null
     */
    boolean withoutSnapshot(@Nullable UnaryOperator<byte[]> newest) {
        long[] found = search == null ? layers : search.remembered();
        if (found == null) {
            return false;
        }
        layers = found;
        byte[] record = null;
        for (int i = 0; i < layers.length; i++) {
            if (layers[i] == BlockLayers.HOLE) {
                continue;
            }
            if (beginsRecord(i)) {
                long number = LoggedStripe.number(block(i));
                record = stripes.remembered(layers[i], number);
                if (record == null && newest != null && version.holds(token)) {
                    record =
                            keep(
                                    layers[i],
                                    number,
                                    newest.apply(ChunkKeys.loggedStripe(layers[i], number)));
                }
            }
            places[i] = record == null ? null : LoggedStripe.place(record, block(i));
            if (places[i] == null) {
                return false;
            }
        }
        return version.holds(token);
    }

    private boolean beginsRecord(int i) {
        return i == 0 || layers[i] != layers[i - 1] || block(i) % LoggedStripe.BLOCKS == 0;
    }

    /**
     * @throws DamagedBlockException if a value is not intact, or is missing
     */
    void in(Stored snapshot) throws RocksDBException {
        if (search != null) {
            layers = search.locate(snapshot);
        }
        byte[] record = NO_PLACES;
        for (int i = 0; i < layers.length; i++) {
            places[i] = null;
            if (layers[i] == BlockLayers.HOLE) {
                continue;
            }
            if (beginsRecord(i)) {
                record = stripe(layers[i], LoggedStripe.number(block(i)), snapshot);
            }
            places[i] = LoggedStripe.place(record, block(i));
            if (places[i] == null) {
                values[i] = value(i, snapshot);
            }
        }
    }

    private byte[] stripe(long layer, long number, Stored snapshot) throws RocksDBException {
        byte[] record = stripes.remembered(layer, number);
        return record != null && version.holds(token)
                ? record
                : keep(layer, number, snapshot.get(ChunkKeys.loggedStripe(layer, number)));
    }

    private byte[] keep(long layer, long number, byte @Nullable [] stored) {
        byte[] record = stored == null ? NO_PLACES : stored;
        stripes.offer(layer, number, record, token);
        return record;
    }

    /** Null for a hole. */
    private byte @Nullable [] value(int i, Stored snapshot) throws RocksDBException {
        byte[] value;
        try {
            value = snapshot.get(ChunkKeys.block(layers[i], block(i)));
        } catch (RocksDBException e) {
            if (StoreException.isUnreadable(e)) {
                throw damaged(i, "is damaged on disk: " + e.getMessage());
            }
            throw e;
        }
        if (value == null && search != null) {
            throw damaged(i, "is lost");
        }
        if (value == null || BlockValue.isMarker(value)) {
            return null;
        }
        if (!BlockValue.isIntact(value)) {
            boolean isMarked = value.length > 0 && value[0] == BlockValue.DAMAGED;
            throw damaged(i, isMarked ? "is marked as damaged" : "fails its checksum");
        }
        return value;
    }

    private DamagedBlockException damaged(int i, String how) {
        return new DamagedBlockException(layer(i), block(i), how);
    }
}
