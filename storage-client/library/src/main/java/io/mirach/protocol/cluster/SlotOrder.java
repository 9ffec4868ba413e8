package io.mirach.protocol.cluster;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * An order about which slots a group serves. Each names a version of the cluster map, and a move is
 * named by the version that began it. A volume keeps the highest one as its placement version, so
 * late orders change nothing.
 */
@NullMarked
public sealed interface SlotOrder extends GroupOrder {
    /**
     * Tells all of a volume in one log command, so that no other order comes in between.
     *
     * @param slotBits what is served afterwards; 0 for the target of a move, which then forgets
     *     what it knew of the volume
     */
    record OpenWhole(
            PlacementGroupId placementGroup,
            VolumeId volume,
            long version,
            long slotBits,
            List<GroupOrder> orders)
            implements SlotOrder {}

    /**
     * Makes a group the source or the target of a move. CONFLICT unless it has exactly this family,
     * and serves exactly {@code servedBits} of it.
     */
    record BeginMove(
            PlacementGroupId placementGroup,
            VolumeId root,
            long move,
            boolean isTarget,
            long servedBits,
            long movingBits,
            List<VolumeId> family)
            implements SlotOrder {}

    /** The source stops serving the moving slots, for the whole family. */
    record Freeze(PlacementGroupId placementGroup, VolumeId root, long move) implements SlotOrder {}

    /**
     * Ends a move in a group, or takes away slots that it should not have. It never adds any.
     *
     * @param discards whether the blocks of other slots are to be deleted, also those of clones
     */
    record Place(
            PlacementGroupId placementGroup,
            VolumeId volume,
            long version,
            long slotBits,
            boolean discards)
            implements SlotOrder {}

    /**
     * After a recovery, stops some moves into this group for good, unless it serves their slots
     * already.
     *
     * @param sourceIndex how far a recovered source is in its log. A target that has copied more
     *     takes the slots
     */
    record StopMoves(
            PlacementGroupId placementGroup, long firstMove, long lastMove, long sourceIndex)
            implements SlotOrder {}
}
