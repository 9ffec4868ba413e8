package io.mirach.server.chunk;

import io.mirach.model.Base;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Applies orders to the tables and to the batch of the entry under way. Confined to apply. */
final class TableChanges {
    private final BlockWriter blocks;
    private final TailCut tailCut;
    private final WindowCache windows;
    // Volumes of which the windows of all others were deleted since this state was opened.
    private final Set<VolumeId> onlyAdmittedHaveWindows = new HashSet<>();
    private GroupTables tables;
    private ChunkBatch batch;

    TableChanges(BlockWriter blocks, TailCut tailCut, WindowCache windows, GroupTables tables) {
        this.blocks = blocks;
        this.tailCut = tailCut;
        this.windows = windows;
        this.tables = tables;
    }

    /** Starts an entry. */
    void begin(ChunkBatch entryBatch) {
        batch = entryBatch;
    }

    /** The tables as of the command under way. */
    GroupTables tables() {
        return tables;
    }

    void set(GroupTables next) {
        tables = next;
    }

    ErrorCode open(ChunkCommand.OpenVolume order) {
        if (!VolumeRecord.isValid(order.extentBytes(), order.sizeBytes())) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        VolumeRecord volume =
                new VolumeRecord(
                        order.volume(),
                        order.head(),
                        order.extentBytes(),
                        order.sizeBytes(),
                        order.slotBits(),
                        0,
                        SlotState.NEVER_MOVED,
                        order.key());
        Optional<LayerRecord> head = tables.layer(order.head());
        Optional<VolumeState> known = tables.volume(order.volume());
        if (known.isPresent()) {
            VolumeRecord existing = known.get().volume();
            // A late copy may name a layer that was sealed since, and merged with another; and the
            // size or the slots before later ones.
            boolean hasSlots =
                    existing.slots().version() != 0 || existing.slotBits() == order.slotBits();
            if (!hasSlots
                    || !existing.key().equals(order.key())
                    || existing.extentBytes() != order.extentBytes()
                    || !isOwnOrGone(order.head(), order.volume())) {
                return ErrorCode.CONFLICT;
            }
            return catchUp(known.get(), order);
        }
        if (head.isPresent()) {
            return ErrorCode.CONFLICT;
        }
        Optional<LayerId> parent = order.parent().flatMap(tables::layerOfSnapshot);
        if (parent.isEmpty() && order.parent().isPresent()) {
            return ErrorCode.UNKNOWN_LAYER;
        }
        add(
                parent.flatMap(tables::layer)
                        .flatMap(layer -> tables.volume(layer.volume()))
                        .map(VolumeState::volume)
                        .filter(owner -> owner.slots().version() != 0)
                        // The order may be from before a cutover, or from after it.
                        .map(owner -> volume.withSlots(owner.slotBits(), owner.slots().ofClone()))
                        .orElse(volume),
                parent);
        return ErrorCode.OK;
    }

    /** Adds a volume with an empty head. */
    void add(VolumeRecord volume, Optional<LayerId> parent) {
        LayerRecord layer =
                new LayerRecord(volume.head(), volume.volume(), parent, false, Optional.empty());
        batch.putVolume(volume);
        batch.putLayer(layer);
        tables = tables.with(volume, layer);
    }

    /** Answers VOLUME_NOT_READY while more has to be taken away than one entry may. */
    ErrorCode resize(ChunkCommand.ResizeVolume order) {
        Optional<VolumeState> known = tables.volume(order.volume());
        if (known.isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        VolumeRecord volume = known.get().volume();
        if (!VolumeRecord.isValid(volume.extentBytes(), order.sizeBytes())) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        if (order.version() <= volume.sizeVersion()) {
            boolean inForce =
                    order.version() == volume.sizeVersion()
                            && order.sizeBytes() == volume.sizeBytes();
            return inForce ? ErrorCode.OK : ErrorCode.STALE_MAP;
        }
        long end =
                order.sizeBytes() < volume.sizeBytes()
                        ? tailCut.cut(known.get(), order.sizeBytes())
                        : order.sizeBytes();
        boolean done = end == order.sizeBytes();
        // The size on the way down holds too: nothing is written again where it was taken away.
        VolumeRecord resized = volume.withSize(end, done ? order.version() : volume.sizeVersion());
        if (!resized.equals(volume)) {
            batch.putVolume(resized);
            tables = tables.with(resized);
        }
        return done ? ErrorCode.OK : ErrorCode.VOLUME_NOT_READY;
    }

    /**
     * A group that missed orders may have a head that is older than what is the first layer by now,
     * and snapshots that are older, which are gone.
     */
    private ErrorCode catchUp(VolumeState state, ChunkCommand.OpenVolume order) {
        LayerId first = order.head();
        if (first.compareTo(state.volume().head()) > 0) {
            Optional<LayerId> below = below(state, order.base());
            if (below.isEmpty()) {
                return ErrorCode.UNKNOWN_LAYER;
            }
            moveHead(state.volume(), first, below.get());
        }
        return keep(new ChunkCommand.KeepSnapshots(order.volume(), first.value() - 1, Set.of()));
    }

    ErrorCode drop(ChunkCommand.DropVolume order) {
        VolumeId volume = order.volume();
        if (tables.volume(volume).isEmpty()) {
            return ErrorCode.OK;
        }
        if (tables.hasClones(volume)) {
            return ErrorCode.CONFLICT;
        }
        for (LayerId layer : tables.layersOf(volume)) {
            batch.deleteLayer(layer);
            blocks.forget(layer);
        }
        batch.deleteVolume(volume);
        windows.forgetExcept(volume, List.of());
        onlyAdmittedHaveWindows.remove(volume);
        tables = tables.without(volume);
        return ErrorCode.OK;
    }

    ErrorCode admit(ChunkCommand.Admit order) {
        Optional<VolumeState> volume = tables.volume(order.volume());
        if (volume.isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        AdmissionRecord admission =
                new AdmissionRecord(
                        order.volume(), order.version(), order.readWrite(), order.readOnly());
        AdmissionRecord inForce = volume.get().admission();
        if (admission.version() <= inForce.version()) {
            // To answer a late copy with OK would claim that it is in force.
            return admission.equals(inForce) ? ErrorCode.OK : ErrorCode.STALE_MAP;
        }
        batch.putAdmission(admission);
        deleteWindows(inForce, admission);
        windows.forgetExcept(order.volume(), admission.epochs());
        tables = tables.with(admission);
        return ErrorCode.OK;
    }

    /**
     * Deletes the windows of those who are no longer admitted. Nobody else has any, but for the
     * first time since the state was opened: one that was handed over admits nobody, and still has
     * windows.
     */
    private void deleteWindows(AdmissionRecord before, AdmissionRecord now) {
        if (onlyAdmittedHaveWindows.add(now.volume())) {
            batch.deleteWindowsExcept(now.volume(), now.epochs());
            return;
        }
        for (Epoch epoch : before.epochs()) {
            if (!now.epochs().contains(epoch)) {
                batch.deleteWindows(now.volume(), epoch);
            }
        }
    }

    /**
     * Seals the head. Layers grow by number, and a volume's seals are ordered one after the other,
     * so that the numbers say where a group stands that was told more than once, or that lost what
     * it was told: a head that is not older than the new one has it behind it; one that is older
     * stands for the layer that is to be sealed, whatever its number.
     */
    ErrorCode seal(ChunkCommand.SealLayer order) {
        Optional<VolumeState> known = tables.volume(order.volume());
        if (known.isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        VolumeRecord volume = known.get().volume();
        if (order.newHead().compareTo(order.sealed()) <= 0
                || !isOwnOrGone(order.newHead(), order.volume())
                || !isOwnOrGone(order.sealed(), order.volume())) {
            return ErrorCode.CONFLICT;
        }
        if (order.newHead().compareTo(volume.head()) <= 0) {
            return ErrorCode.OK;
        }
        // If the layer was sealed long ago, its snapshot has its name, or lost it since.
        Optional<SnapshotRecord> snapshot =
                Optional.of(new SnapshotRecord(order.volume(), order.snapshotId(), volume.head()))
                        .filter(named -> order.sealed().compareTo(volume.head()) >= 0);
        VolumeState named = snapshot.map(known.get()::withSnapshot).orElse(known.get());
        Optional<LayerId> below = below(named, order.base());
        if (below.isEmpty()) {
            return ErrorCode.UNKNOWN_LAYER;
        }
        moveHead(volume, order.newHead(), below.get());
        if (snapshot.isPresent()) {
            batch.putSnapshot(snapshot.get());
            tables = tables.with(snapshot.get());
        }
        return ErrorCode.OK;
    }

    /**
     * What a new head rests on: the one before it, unless there was a rollback since that was made;
     * then the snapshot's layer. Empty if that snapshot is not known, though it ought to be.
     */
    private static Optional<LayerId> below(VolumeState state, Optional<Base> rollback) {
        LayerId head = state.volume().head();
        Optional<Base> missed = rollback.filter(base -> head.compareTo(base.since()) < 0);
        if (missed.isEmpty()) {
            return Optional.of(head);
        }
        long snapshot = missed.get().snapshot();
        // A head that is not newer than the snapshot stands for it.
        return state.layers()
                .holderOf(snapshot)
                .or(() -> Optional.of(head).filter(h -> h.value() <= snapshot));
    }

    /** Seals the head and opens another one. */
    private void moveHead(VolumeRecord volume, LayerId newHead, LayerId below) {
        LayerRecord old = tables.layer(volume.head()).orElseThrow();
        LayerRecord sealed = old.seal();
        LayerRecord head =
                new LayerRecord(
                        newHead, volume.volume(), Optional.of(below), false, Optional.empty());
        VolumeRecord moved = volume.withHead(newHead);
        batch.putLayer(sealed);
        batch.putLayer(head);
        batch.putVolume(moved);
        tables = tables.with(moved, sealed, head);
    }

    private boolean isOwnOrGone(LayerId layer, VolumeId volume) {
        return tables.layer(layer).map(known -> known.volume().equals(volume)).orElse(true);
    }

    ErrorCode keep(ChunkCommand.KeepSnapshots order) {
        Optional<VolumeState> known = tables.volume(order.volume());
        if (known.isEmpty()) {
            return ErrorCode.NO_SUCH_VOLUME;
        }
        Map<Long, LayerId> kept = known.get().snapshots();
        kept.keySet().removeIf(id -> id <= order.through() && !order.kept().contains(id));
        for (long id : known.get().snapshots().keySet()) {
            if (!kept.containsKey(id)) {
                batch.deleteSnapshot(order.volume(), id);
            }
        }
        tables = tables.with(order.volume(), kept);
        return ErrorCode.OK;
    }
}
