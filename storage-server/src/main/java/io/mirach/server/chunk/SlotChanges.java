package io.mirach.server.chunk;

import static java.util.Objects.requireNonNull;

import io.mirach.model.LayerId;
import io.mirach.model.SlotBits;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.SlotState.Phase;
import io.mirach.server.store.format.VolumeRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands that move slots; see {@code docs/internals/slot-moves.md}. Confined to
 * apply.
 */
@NullMarked
final class SlotChanges {
    private final TableChanges changes;
    private final BlockWriter blocks;
    private final BlockMover mover;
    private final WindowCache windows;

    private @Nullable ChunkBatch batch;
    private long logIndex;
    private boolean tookAway;

    SlotChanges(TableChanges changes, BlockWriter blocks, BlockMover mover, WindowCache windows) {
        this.changes = changes;
        this.blocks = blocks;
        this.mover = mover;
        this.windows = windows;
    }

    /** Starts an entry. */
    void begin(ChunkBatch entryBatch, long entryIndex) {
        batch = entryBatch;
        logIndex = entryIndex;
        tookAway = false;
    }

    /** Whether the entry under way may delete blocks that readers were allowed until now. */
    boolean hasTakenAway() {
        return tookAway;
    }

    /**
     * @param places finds the command's data in the log
     */
    ErrorCode apply(
            SlotCommand command, ChunkCommand.Target target, Function<ByteBuf, DataPlace> places) {
        if (command instanceof SlotCommand.PutPage page) {
            return ofRoot(page.root(), root -> putPage(root, page, places));
        }
        if (command instanceof SlotCommand.OpenWhole open) {
            return openWhole(open, target);
        }
        if (command instanceof SlotCommand.BeginMove begin) {
            return ofRoot(begin.root(), root -> beginMove(root, begin));
        }
        if (command instanceof SlotCommand.Freeze freeze) {
            return ofRoot(freeze.root(), root -> freeze(root, freeze.move()));
        }
        if (command instanceof SlotCommand.PutWindows put) {
            return ofRoot(put.root(), root -> putWindows(root, put));
        }
        if (command instanceof SlotCommand.Open open) {
            return ofRoot(open.root(), root -> open(root, open));
        }
        if (command instanceof SlotCommand.Purge purge) {
            return ofRoot(purge.volume(), root -> purge(root, purge));
        }
        if (command instanceof SlotCommand.Place place) {
            return record(place.volume()).map(volume -> place(volume, place)).orElse(ErrorCode.OK);
        }
        return stop((SlotCommand.StopMoves) command);
    }

    private ErrorCode ofRoot(VolumeId root, Function<VolumeRecord, ErrorCode> change) {
        return record(root).map(change).orElse(ErrorCode.NO_SUCH_VOLUME);
    }

    private Optional<VolumeRecord> record(VolumeId volume) {
        return changes.tables().volume(volume).map(VolumeState::volume);
    }

    /** Parents come first. */
    private List<VolumeRecord> family(VolumeId root) {
        return changes.tables().descent(root).stream()
                .map(volume -> record(volume).orElseThrow())
                .toList();
    }

    private void put(VolumeRecord volume, long slotBits, SlotState state) {
        VolumeRecord next = volume.withSlots(slotBits, state);
        requireNonNull(batch).putVolume(next);
        changes.set(changes.tables().with(next));
        tookAway |= !next.servesAll(volume.slotBits());
    }

    private ErrorCode openWhole(SlotCommand.OpenWhole order, ChunkCommand.Target target) {
        VolumeRecord known = record(order.volume()).orElse(null);
        if (known != null && known.slots().version() > order.version()) {
            return ErrorCode.STALE_MAP;
        }
        if (order.orders().isEmpty()
                || !(order.orders().get(0) instanceof ChunkCommand.OpenVolume first)) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        if (known != null && known.slots().version() < order.version()) {
            if (order.slotBits() != 0 && known.slots().phase() != Phase.GONE) {
                boolean isClean =
                        known.slots().phase() == Phase.SETTLED
                                && known.slotBits() == order.slotBits();
                put(
                        known,
                        order.slotBits(),
                        SlotState.of(order.version(), isClean ? Phase.SETTLED : Phase.KEPT, 0));
            } else if (changes.tables().servedIn(order.volume()) != 0) {
                return ErrorCode.CONFLICT;
            } else if (first.parent()
                    .filter(parent -> changes.tables().layerOfSnapshot(parent).isEmpty())
                    .isPresent()) {
                return ErrorCode.UNKNOWN_LAYER;
            } else {
                // It has missed the orders since it last served the volume.
                forget(order.volume(), 0);
                changes.drop(new ChunkCommand.DropVolume(order.volume()));
                known = null;
            }
        }
        for (ChunkCommand each : order.orders()) {
            ErrorCode code = each.apply(target);
            // STALE_MAP: a newer admission or size is in force.
            if (code != ErrorCode.OK && code != ErrorCode.STALE_MAP) {
                return code;
            }
            if (known == null) {
                known = record(order.volume()).orElseThrow();
                // A late order may revive a deleted clone. If its parent has moved since, it keeps
                // the parent's slots: a purge would spare others.
                if (known.slots().version() <= order.version()) {
                    put(known, order.slotBits(), SlotState.of(order.version(), Phase.SETTLED, 0));
                }
            }
        }
        return ErrorCode.OK;
    }

    /** Leaves of a volume and its clones only their placement versions, and an empty head each. */
    private void forget(VolumeId root, long version) {
        List<VolumeRecord> family = family(root);
        for (int i = family.size() - 1; i >= 0; i--) {
            VolumeRecord volume = family.get(i);
            changes.drop(new ChunkCommand.DropVolume(volume.volume()));
            changes.add(
                    volume.withSlots(
                            0,
                            SlotState.of(
                                    Math.max(version, volume.slots().version()), Phase.GONE, 0)),
                    Optional.empty());
        }
    }

    private ErrorCode beginMove(VolumeRecord root, SlotCommand.BeginMove order) {
        SlotState state = root.slots();
        if (state.version() > order.move() || state.is(order.move(), Phase.KEPT)) {
            return ErrorCode.STALE_MAP;
        }
        if (state.version() == order.move() && state.phase().holdsLayers()) {
            return ErrorCode.OK;
        }
        // A recovered group may have missed a flatten or a deletion.
        if (changes.tables().tiedLayer(order.root()).isPresent()
                || !changes.tables().descent(order.root()).equals(order.family())) {
            return ErrorCode.CONFLICT;
        }
        List<VolumeRecord> family = family(order.root());
        if (family.stream()
                .anyMatch(
                        each ->
                                each.slotBits() != order.servedBits()
                                        || each.slots().phase() == Phase.GONE)) {
            return ErrorCode.CONFLICT;
        }
        SlotState begun =
                SlotState.of(
                        order.move(),
                        order.isTarget() ? Phase.ARRIVING : Phase.LEAVING,
                        order.movingBits());
        family.forEach(each -> put(each, each.slotBits(), begun.ofClone()));
        put(root, root.slotBits(), begun);
        if (order.isTarget()) {
            rewindWork(order.family());
        }
        return ErrorCode.OK;
    }

    /**
     * What arrives behind its cursor, a merge downwards would delete, and a flatten would not copy.
     */
    private void rewindWork(Set<VolumeId> family) {
        for (LayerId id : changes.tables().unsettled()) {
            LayerRecord layer = changes.tables().layer(id).orElseThrow();
            if (family.contains(layer.volume()) && layer.work().isPresent()) {
                LayerRecord rewound =
                        layer.withWork(layer.work().map(work -> new LayerWork(work.kind(), 0)));
                requireNonNull(batch).putLayer(rewound);
                changes.set(changes.tables().with(rewound));
            }
        }
    }

    private ErrorCode putPage(
            VolumeRecord root, SlotCommand.PutPage command, Function<ByteBuf, DataPlace> places) {
        SlotState state = root.slots();
        SlotCommand.Stretch stretch = command.stretch();
        if (!state.is(command.move(), Phase.ARRIVING)) {
            return ErrorCode.STALE_MAP;
        }
        boolean isNext =
                state.cursor().equals(MoveCursor.END)
                        ? stretch.since() == state.until()
                                && stretch.from().equals(MoveCursor.START)
                        : stretch.since() == state.since()
                                && stretch.until() == state.until()
                                && stretch.from().equals(state.cursor());
        if (!isNext) {
            return ErrorCode.STALE_SEQUENCE;
        }
        List<MovePage.Piece> pieces = command.page().pieces();
        List<Delta> deltas = new ArrayList<>();
        for (MovePage.Piece piece : pieces) {
            VolumeId volume = new VolumeId(piece.at().volume());
            Delta delta = Delta.of(changes.tables(), volume, piece.at().version()).orElse(null);
            if (delta == null
                    && record(volume)
                            .filter(known -> known.head().value() > piece.at().version())
                            .isEmpty()) {
                // The source has had an order first.
                return ErrorCode.UNKNOWN_LAYER;
            }
            if (delta == null
                    || delta.base() != piece.base()
                    || (state.movingBits()
                                    & SlotBits.ofExtent(
                                            piece.at().block() / delta.blocksPerExtent()))
                            == 0) {
                return ErrorCode.CONFLICT;
            }
            deltas.add(delta);
        }
        ByteBuf data = command.page().data();
        DataPlace place = places.apply(data);
        int index = data.readerIndex();
        for (int i = 0; i < pieces.size(); i++) {
            index = blocks.put(deltas.get(i), pieces.get(i), data, index, place);
        }
        put(root, root.slotBits(), state.at(stretch.since(), stretch.until(), stretch.to()));
        return ErrorCode.OK;
    }

    private ErrorCode freeze(VolumeRecord root, long move) {
        SlotState state = root.slots();
        if (state.is(move, Phase.LEAVING)) {
            serve(root, root.slotBits() & ~state.movingBits(), state.in(Phase.FROZEN));
        } else if (!state.is(move, Phase.FROZEN)) {
            return ErrorCode.STALE_MAP;
        }
        return ErrorCode.OK;
    }

    private void serve(VolumeRecord root, long slotBits, SlotState ofRoot) {
        family(root.volume()).forEach(each -> put(each, slotBits, each.slots()));
        put(root, slotBits, ofRoot);
    }

    private ErrorCode putWindows(VolumeRecord root, SlotCommand.PutWindows command) {
        if (!root.slots().is(command.move(), Phase.ARRIVING)) {
            return ErrorCode.STALE_MAP;
        }
        for (SlotCommand.Window window : command.windows()) {
            if (changes.tables()
                    .volume(window.volume())
                    .filter(state -> state.admission().admitsReads(window.epoch()))
                    .isPresent()) {
                windows.put(window);
            }
        }
        return ErrorCode.OK;
    }

    private ErrorCode open(VolumeRecord root, SlotCommand.Open command) {
        SlotState state = root.slots();
        if (!state.is(command.move(), Phase.ARRIVING)) {
            return state.is(command.move(), Phase.OPENED) ? ErrorCode.OK : ErrorCode.STALE_MAP;
        }
        if (state.completeThrough() < command.until()) {
            return ErrorCode.STALE_SEQUENCE;
        }
        open(root);
        return ErrorCode.OK;
    }

    private void open(VolumeRecord root) {
        SlotState state = root.slots();
        serve(
                root,
                root.slotBits() | state.movingBits(),
                state.in(Phase.OPENED).at(state.completeThrough(), logIndex, MoveCursor.END));
    }

    private ErrorCode stop(SlotCommand.StopMoves order) {
        for (VolumeId id : changes.tables().holdingLayers()) {
            VolumeRecord root = record(id).orElseThrow();
            SlotState state = root.slots();
            if (state.phase() != Phase.ARRIVING
                    || state.version() < order.firstMove()
                    || state.version() > order.lastMove()) {
                continue;
            }
            if (state.completeThrough() > order.sourceIndex()) {
                open(root);
            } else {
                put(root, root.slotBits(), state.in(Phase.KEPT));
            }
        }
        return ErrorCode.OK;
    }

    private ErrorCode place(VolumeRecord volume, SlotCommand.Place order) {
        if (volume.slots().version() >= order.version()) {
            return ErrorCode.OK;
        }
        if (!volume.servesAll(order.slotBits())) {
            return ErrorCode.CONFLICT;
        }
        boolean isGone = volume.slots().phase() == Phase.GONE;
        put(
                volume,
                order.slotBits(),
                SlotState.of(order.version(), order.discards() ? Phase.PURGING : Phase.KEPT, 0));
        if ((order.discards() || isGone) && changes.tables().servedIn(order.volume()) == 0) {
            forget(order.volume(), order.version());
        }
        return ErrorCode.OK;
    }

    private ErrorCode purge(VolumeRecord volume, SlotCommand.Purge command) {
        SlotState state = volume.slots();
        if (state.version() != command.version() || !state.purges()) {
            return ErrorCode.STALE_MAP;
        }
        GroupTables tables = changes.tables();
        Set<VolumeId> family = tables.descent(command.volume());
        long served = tables.servedIn(command.volume());
        for (SlotCommand.Extent each : command.extents()) {
            if ((served & SlotBits.ofExtent(each.extent())) == 0
                    && tables.layer(each.layer())
                            .filter(layer -> family.contains(layer.volume()))
                            .isPresent()) {
                mover.clear(each.layer(), each.extent(), volume.blocksPerExtent());
            }
        }
        if (command.isLast() && state.phase() == Phase.PURGING) {
            put(volume, volume.slotBits(), state.in(Phase.SETTLED));
        }
        return ErrorCode.OK;
    }
}
