package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.LayerWork.Kind;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import java.util.List;
import java.util.Optional;

/**
 * Applies what becomes of layers that nobody names any more, and of the tie between a clone and its
 * parent. A command is refused with CONFLICT, without effect, unless the tables are what its sender
 * saw: so a late copy does no harm, nor one of a leader that was replaced. Confined to apply.
 */
final class LayerChanges {
    private final TableChanges changes;
    private final BlockWriter blocks;
    private final BlockMover mover;
    private ChunkBatch batch;
    private boolean cutATie;

    LayerChanges(TableChanges changes, BlockWriter blocks, BlockMover mover) {
        this.changes = changes;
        this.blocks = blocks;
        this.mover = mover;
    }

    /** Starts an entry. */
    void begin(ChunkBatch entryBatch, long entryIndex) {
        batch = entryBatch;
        cutATie = false;
        mover.begin(entryBatch, entryIndex);
    }

    /** Whether the entry under way has freed a clone of its parent. */
    boolean hasCutATie() {
        return cutATie;
    }

    /** Deletes a layer that nobody reads. */
    ErrorCode delete(ChunkCommand.DeleteLayer order) {
        GroupTables tables = changes.tables();
        Optional<LayerRecord> layer = tables.layer(order.layer()).filter(tables::isUnwanted);
        if (layer.isEmpty() || !tables.childrenOf(order.layer()).isEmpty()) {
            return ErrorCode.CONFLICT;
        }
        batch.deleteLayer(order.layer());
        blocks.forget(order.layer());
        changes.set(tables.withoutLayer(order.layer()));
        return ErrorCode.OK;
    }

    /** Drops of an unwanted layer what its only child hides. */
    ErrorCode dropCovered(ChunkCommand.DropCovered order) {
        Optional<BlockMover.Pair> pair = pair(order.lower(), order.upper());
        if (pair.isEmpty()) {
            return ErrorCode.CONFLICT;
        }
        mover.dropCovered(pair.get(), order.firstExtent(), order.endExtent());
        return ErrorCode.OK;
    }

    /** Merges an unwanted layer with its only child, as far as one command may. */
    ErrorCode merge(ChunkCommand.MergeLayers order) {
        GroupTables tables = changes.tables();
        Optional<BlockMover.Pair> pair = pair(order.lower(), order.upper());
        if (pair.isEmpty()) {
            return ErrorCode.CONFLICT;
        }
        LayerRecord lower = tables.layer(order.lower()).orElseThrow();
        LayerRecord upper = tables.layer(order.upper()).orElseThrow();
        LayerWork work = new LayerWork(order.kind(), order.fromBlock());
        boolean begins = order.fromBlock() == 0 && !tables.isBusy(lower) && !tables.isBusy(upper);
        boolean goesOn = lower.work().equals(Optional.of(work));
        boolean isPossible = work.kind() == Kind.UP || upper.sealed();
        if (!(begins || goesOn) || !isPossible) {
            return ErrorCode.CONFLICT;
        }
        long next =
                work.kind() == Kind.UP
                        ? mover.up(pair.get(), order.fromBlock(), order.maxBlocks())
                        : mover.down(pair.get(), order.fromBlock(), order.maxBlocks());
        if (next != BlockMover.END) {
            put(lower.withWork(Optional.of(new LayerWork(work.kind(), next))));
        } else if (work.kind() == Kind.UP) {
            remove(lower, upper.withParent(lower.parent()));
        } else {
            // What the upper one was, to whoever names it or rests on it, the lower one is now.
            remove(
                    upper,
                    new LayerRecord(
                            lower.layer(), upper.volume(), lower.parent(), true, Optional.empty()));
        }
        return ErrorCode.OK;
    }

    private Optional<BlockMover.Pair> pair(LayerId lower, LayerId upper) {
        GroupTables tables = changes.tables();
        return tables.layer(lower)
                .filter(tables::isUnwanted)
                .filter(layer -> tables.childrenOf(lower).equals(List.of(upper)))
                .filter(layer -> !tables.isHeld(tables.layer(upper).orElseThrow().volume()))
                .map(
                        layer ->
                                new BlockMover.Pair(
                                        lower,
                                        upper,
                                        layer.parent().isEmpty(),
                                        tables.blocksPerExtent(layer)));
    }

    private void put(LayerRecord changed) {
        batch.putLayer(changed);
        changes.set(changes.tables().with(changed));
    }

    /** An emptied layer goes, and another one takes its place. */
    private void remove(LayerRecord emptied, LayerRecord successor) {
        batch.deleteEmptiedLayer(emptied.layer());
        blocks.forget(emptied.layer());
        GroupTables before = changes.tables();
        GroupTables after = before.replaced(emptied.layer(), successor);
        for (LayerId changed : before.childrenOf(emptied.layer())) {
            after.layer(changed).ifPresent(batch::putLayer);
        }
        batch.putLayer(successor);
        for (long id : before.snapshotsOf(emptied)) {
            batch.putSnapshot(new SnapshotRecord(emptied.volume(), id, successor.layer()));
        }
        changes.set(after);
    }

    /**
     * Has a clone freed of its parent. Done only when the tie is cut; until then the order notes
     * that it is wanted, and is to be given again.
     */
    ErrorCode flatten(ChunkCommand.Flatten order) {
        GroupTables tables = changes.tables();
        if (tables.volume(order.volume()).isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        Optional<LayerRecord> tied = tables.tiedLayer(order.volume());
        if (tied.isEmpty()) {
            return ErrorCode.OK;
        }
        if (!tables.isBusy(tied.get())) {
            put(tied.get().withWork(Optional.of(new LayerWork(Kind.FLATTEN, 0))));
        }
        return ErrorCode.VOLUME_NOT_READY;
    }

    /** Copies on what a clone reads from its parent; cuts the tie when all is copied. */
    ErrorCode copyParents(ChunkCommand.CopyParents order) {
        GroupTables tables = changes.tables();
        LayerWork work = new LayerWork(Kind.FLATTEN, order.fromBlock());
        Optional<LayerRecord> found =
                tables.layer(order.layer()).filter(layer -> layer.work().equals(Optional.of(work)));
        if (found.isEmpty() || tables.isHeld(found.get().volume())) {
            return ErrorCode.CONFLICT;
        }
        LayerRecord layer = found.get();
        long next =
                mover.copyParents(
                        layer.layer(),
                        tables.chainOf(layer.parent().orElseThrow()),
                        tables.blocksPerExtent(layer),
                        order.fromBlock(),
                        order.maxBlocks());
        if (next != BlockMover.END) {
            put(layer.withWork(Optional.of(new LayerWork(Kind.FLATTEN, next))));
        } else {
            LayerRecord free = layer.withParent(Optional.empty()).withWork(Optional.empty());
            batch.putLayer(free);
            changes.set(tables.rechained(free));
            tables.keptBelow(layer.volume())
                    .ifPresent(kept -> keep(layer.volume(), kept.version()));
            cutATie = true;
        }
        return ErrorCode.OK;
    }

    /** Its former parent's purge will not reach what a clone has of slots that are not served. */
    private void keep(VolumeId clone, long version) {
        VolumeRecord record = changes.tables().volume(clone).orElseThrow().volume();
        VolumeRecord kept =
                record.withSlots(
                        record.slotBits(),
                        SlotState.of(
                                Math.max(version, record.slots().version()),
                                SlotState.Phase.KEPT,
                                0));
        batch.putVolume(kept);
        changes.set(changes.tables().with(kept));
    }
}
