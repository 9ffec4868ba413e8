package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ExtentRecord;
import java.util.List;

/**
 * Moves blocks between layers that lie on each other, a piece at a time, so that whoever reads
 * through both finds the same before and after each piece. What it does follows from the extent
 * records and its arguments alone, so every replica does the same with its own values. The record
 * of an extent that it empties stays until the layer goes: a replica that is being brought up
 * learns by it what went. Confined to the apply thread.
 */
final class BlockMover {
    /** Everything is done. */
    static final long END = Long.MAX_VALUE;

    // What a step may cost, in about 2 us: a block that is read and stored, a record that is read,
    // a block that is deleted.
    private static final int COPY_COST = 16;
    private static final int RECORD_COST = 3;
    private static final int DELETE_COST = 1;
    private static final int EXTENTS_AT_ONCE = 64;
    // From so many blocks on, one range deletion is cheaper than deleting each.
    private static final int RANGE_DELETE_MIN_BLOCKS = 64;

    private final BlockWriter blocks;
    private final ExtentCache extents;
    private ChunkBatch batch;
    private long logIndex;
    private int left;

    BlockMover(BlockWriter blocks, ExtentCache extents) {
        this.blocks = blocks;
        this.extents = extents;
    }

    /** Starts an entry. */
    void begin(ChunkBatch entryBatch, long entryIndex) {
        batch = entryBatch;
        logIndex = entryIndex;
    }

    /** Does its part of one extent from a block on; returns the block to go on with. */
    private interface ExtentPart {
        int run(long extent, int fromBit);
    }

    /**
     * A layer and the one on it.
     *
     * @param bottom whether nothing is below the lower one, so that nothing has to be hidden
     */
    record Pair(LayerId lower, LayerId upper, boolean bottom, int blocksPerExtent) {}

    /**
     * Moves what the upper layer lacks up into it, and drops the rest of the lower one.
     *
     * @param from the first block that is not done
     * @param maxBlocks to copy, about
     * @return the block to go on with, or {@link #END}: the lower layer is empty
     */
    long up(Pair pair, long from, int maxBlocks) {
        return forEachExtent(
                List.of(pair.lower()),
                pair.blocksPerExtent(),
                from,
                maxBlocks,
                (extent, fromBit) -> upInExtent(pair, extent, fromBit));
    }

    private int upInExtent(Pair pair, long extent, int fromBit) {
        int blocksPerExtent = pair.blocksPerExtent();
        ExtentRecord lower = extents.get(pair.lower(), extent, blocksPerExtent);
        ExtentRecord upper = extents.get(pair.upper(), extent, blocksPerExtent);
        int bit = nextUp(pair, lower, upper, fromBit);
        for (; bit < blocksPerExtent && left > 0; bit = nextUp(pair, lower, upper, bit + 1)) {
            long block = extent * blocksPerExtent + bit;
            if (upper.isZero(bit) && pair.bottom()) {
                delete(pair.upper(), extent, upper, bit);
            } else if (!has(upper, bit) && lower.isPresent(bit)) {
                copy(pair.lower(), pair.upper(), block, false);
                upper.setPresent(bit, logIndex);
                changed(pair.upper(), extent);
            } else if (!has(upper, bit) && !pair.bottom()) {
                putMarker(pair.upper(), extent, upper, bit);
            }
            if (has(lower, bit)) {
                delete(pair.lower(), extent, lower, bit);
            }
        }
        return bit;
    }

    private static int nextUp(Pair pair, ExtentRecord lower, ExtentRecord upper, int from) {
        int next = next(lower, from);
        return pair.bottom() ? Math.min(next, upper.zero().nextSet(from)) : next;
    }

    /**
     * Moves everything of the upper layer down into the lower one.
     *
     * @return the block to go on with, or {@link #END}: the upper layer is empty
     */
    long down(Pair pair, long from, int maxBlocks) {
        return forEachExtent(
                List.of(pair.upper()),
                pair.blocksPerExtent(),
                from,
                maxBlocks,
                (extent, fromBit) -> downInExtent(pair, extent, fromBit));
    }

    private int downInExtent(Pair pair, long extent, int fromBit) {
        int blocksPerExtent = pair.blocksPerExtent();
        ExtentRecord lower = extents.get(pair.lower(), extent, blocksPerExtent);
        ExtentRecord upper = extents.get(pair.upper(), extent, blocksPerExtent);
        int bit = next(upper, fromBit);
        for (; bit < blocksPerExtent && left > 0; bit = next(upper, bit + 1)) {
            long block = extent * blocksPerExtent + bit;
            if (upper.isPresent(bit)) {
                copy(pair.upper(), pair.lower(), block, has(lower, bit));
                lower.setPresent(bit, logIndex);
                changed(pair.lower(), extent);
            } else if (!pair.bottom()) {
                putMarker(pair.lower(), extent, lower, bit);
            } else if (has(lower, bit)) {
                delete(pair.lower(), extent, lower, bit);
            }
            delete(pair.upper(), extent, upper, bit);
        }
        return bit;
    }

    /** Drops of some extents of the lower layer what the upper one hides. */
    void dropCovered(Pair pair, long firstExtent, long endExtent) {
        int blocksPerExtent = pair.blocksPerExtent();
        long next = firstExtent;
        while (next < endExtent) {
            List<Long> some = extents.extents(List.of(pair.lower()), next, EXTENTS_AT_ONCE);
            if (some.isEmpty()) {
                return;
            }
            some.stream()
                    .filter(extent -> extent < endExtent)
                    .forEach(
                            extent ->
                                    dropCovered(
                                            pair,
                                            extent,
                                            extents.get(pair.lower(), extent, blocksPerExtent),
                                            extents.get(pair.upper(), extent, blocksPerExtent)));
            next = some.get(some.size() - 1) + 1;
        }
    }

    private void dropCovered(Pair pair, long extent, ExtentRecord lower, ExtentRecord upper) {
        int size = pair.blocksPerExtent();
        int hidden = 0;
        int all = 0;
        for (int bit = next(lower, 0); bit < size; bit = next(lower, bit + 1)) {
            all++;
            hidden += has(upper, bit) ? 1 : 0;
        }
        if (hidden == all) {
            clear(pair.lower(), extent, size);
        } else if (hidden > 0) {
            for (int bit = next(lower, 0); bit < size; bit = next(lower, bit + 1)) {
                if (has(upper, bit)) {
                    delete(pair.lower(), extent, lower, bit);
                }
            }
        }
    }

    /** Deletes all that a layer has of an extent. */
    void clear(LayerId layer, long extent, int size) {
        ExtentRecord record = extents.get(layer, extent, size);
        int held = record.present().cardinality() + record.zero().cardinality();
        if (held >= RANGE_DELETE_MIN_BLOCKS) {
            batch.deleteBlocks(layer, extent * size, (extent + 1) * size);
            batch.mergedAway(held);
            record.setAbsent(0, size, logIndex);
            changed(layer, extent);
        }
        for (int bit = next(record, 0); bit < size; bit = next(record, bit + 1)) {
            delete(layer, extent, record, bit);
        }
    }

    /**
     * Copies into a layer what is read through it from its parents.
     *
     * @param parents newest first
     * @return the block to go on with, or {@link #END}: the parents are not needed any more
     */
    long copyParents(
            LayerId own, List<LayerId> parents, int blocksPerExtent, long from, int maxBlocks) {
        return forEachExtent(
                parents,
                blocksPerExtent,
                from,
                maxBlocks,
                (extent, fromBit) -> copyExtent(own, parents, blocksPerExtent, extent, fromBit));
    }

    private int copyExtent(
            LayerId own, List<LayerId> parents, int blocksPerExtent, long extent, int fromBit) {
        ExtentRecord record = extents.get(own, extent, blocksPerExtent);
        Bitmap decided = new Bitmap(blocksPerExtent);
        decided.addAll(record.present());
        decided.addAll(record.zero());
        LayerId[] sources = new LayerId[blocksPerExtent];
        for (LayerId parent : parents) {
            ExtentRecord old = extents.get(parent, extent, blocksPerExtent);
            Bitmap shown = new Bitmap(blocksPerExtent);
            shown.addAllExcept(old.present(), decided);
            for (int bit = shown.nextSet(0); bit < blocksPerExtent; bit = shown.nextSet(bit + 1)) {
                sources[bit] = parent;
            }
            decided.addAll(old.present());
            decided.addAll(old.zero());
        }
        int bit = fromBit;
        for (; bit < blocksPerExtent && left > 0; bit++) {
            if (sources[bit] != null) {
                copy(sources[bit], own, extent * blocksPerExtent + bit, false);
                record.setPresent(bit, logIndex);
                changed(own, extent);
            }
        }
        return bit;
    }

    private long forEachExtent(
            List<LayerId> of, int blocksPerExtent, long from, int maxBlocks, ExtentPart part) {
        left = maxBlocks * COPY_COST;
        long next = from;
        while (true) {
            List<Long> some = extents.extents(of, next / blocksPerExtent, EXTENTS_AT_ONCE);
            if (some.isEmpty()) {
                return END;
            }
            for (long extent : some) {
                if (left <= 0) {
                    return next;
                }
                int fromBit = (int) Math.max(0, next - extent * blocksPerExtent);
                next = extent * blocksPerExtent + part.run(extent, fromBit);
                // Only now: however many layers there are, each step gets somewhere.
                left -= RECORD_COST * of.size();
            }
        }
    }

    private void changed(LayerId layer, long extent) {
        extents.changed(layer, extent);
        batch.changesSealed(extent);
    }

    private void copy(LayerId from, LayerId to, long block, boolean isHeld) {
        blocks.copy(from, to, block, isHeld);
        left -= COPY_COST;
    }

    private void putMarker(LayerId layer, long extent, ExtentRecord record, int bit) {
        if (!record.isZero(bit)) {
            batch.putZeroMarker(layer, extent * record.present().size() + bit);
            record.setZero(bit, logIndex);
            changed(layer, extent);
            left -= DELETE_COST;
        }
    }

    private void delete(LayerId layer, long extent, ExtentRecord record, int bit) {
        batch.deleteBlock(layer, extent * record.present().size() + bit);
        batch.mergedAway(1);
        record.setAbsent(bit, logIndex);
        changed(layer, extent);
        left -= DELETE_COST;
    }

    private static boolean has(ExtentRecord record, int bit) {
        return record.isPresent(bit) || record.isZero(bit);
    }

    private static int next(ExtentRecord record, int from) {
        return Math.min(record.present().nextSet(from), record.zero().nextSet(from));
    }
}
