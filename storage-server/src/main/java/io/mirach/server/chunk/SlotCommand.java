package io.mirach.server.chunk;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.WriteWindow;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The commands that move slots. Those without a comment are explained at {@link SlotOrder}. */
@NullMarked
public sealed interface SlotCommand {
    record OpenWhole(VolumeId volume, long version, long slotBits, List<ChunkCommand> orders)
            implements SlotCommand {}

    record BeginMove(
            VolumeId root,
            long move,
            boolean isTarget,
            long servedBits,
            long movingBits,
            Set<VolumeId> family)
            implements SlotCommand {}

    record Freeze(VolumeId root, long move) implements SlotCommand {}

    record Place(VolumeId volume, long version, long slotBits, boolean discards)
            implements SlotCommand {}

    record StopMoves(long firstMove, long lastMove, long sourceIndex) implements SlotCommand {}

    /**
     * A part of a round: all that has changed at the source after entry {@code since}, from one
     * cursor to another. It was read when the source had applied {@code until}, or later.
     */
    record Stretch(long since, long until, MoveCursor from, MoveCursor to) {}

    /**
     * Sets blocks of arriving slots. STALE_SEQUENCE unless the copy stands where its stretch
     * begins.
     */
    record PutPage(VolumeId root, long move, Stretch stretch, MovePage page)
            implements SlotCommand {}

    record Window(VolumeId volume, Epoch epoch, Slot slot, WriteWindow writes) {}

    /** Takes over which writes had taken effect when the source froze. */
    record PutWindows(VolumeId root, long move, List<Window> windows) implements SlotCommand {}

    /** The target serves the slots, if its last round is that one. */
    record Open(VolumeId root, long move, long until) implements SlotCommand {}

    record Extent(LayerId layer, long extent) {}

    /**
     * Deletes extents of a volume and its clones, unless one of them serves their slots.
     *
     * @param isLast whether nothing more is left
     */
    record Purge(VolumeId volume, long version, List<Extent> extents, boolean isLast)
            implements SlotCommand {}
}
