package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/** Spreads a new volume's slots over the placement groups. Pure. */
public final class SlotAssignment {
    /**
     * No election takes so long. A group without a leader for longer may have lost its majority.
     */
    public static final long UNLED_MS = 30_000;

    private SlotAssignment() {}

    /**
     * One placement group per slot, in turn, beginning with those that have the fewest slots.
     * NOT_READY while there is none to take it.
     *
     * @param unledMs for how long a group has had no leader: one that may never have one again
     *     would hold the volume up for as long
     */
    public static List<PlacementGroupId> forNewVolume(
            ClusterImage image, ToLongFunction<PlacementGroup> unledMs) {

        List<PlacementGroupId> groups =
                image.placementGroups().values().stream()
                        .filter(group -> group.state() == PlacementGroup.State.ACTIVE)
                        .filter(group -> unledMs.applyAsLong(group) <= UNLED_MS)
                        .map(PlacementGroup::id)
                        .sorted(
                                Comparator.<PlacementGroupId>comparingInt(image.volumes()::slotsIn)
                                        .thenComparing(Comparator.naturalOrder()))
                        .limit(Slot.COUNT)
                        .toList();
        if (groups.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NOT_READY, "no placement group is ready to take a volume")
                    .withRemedy("mirach pg ls");
        }
        List<PlacementGroupId> slots = new ArrayList<>();
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            slots.add(groups.get(slot % groups.size()));
        }
        return slots;
    }
}
