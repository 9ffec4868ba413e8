package io.mirach.server.placement;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.move.SlotMove;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A move that is wanted, before the groups have said what their slots hold. Pure.
 *
 * @param root empty if any family will do
 * @param eligibleBits the slots to choose from
 * @param goalBytes no further slot is added beyond so much
 * @param spaceBytes how much more the target may hold, by its disks
 */
@NullMarked
public record SlotChoice(
        SlotMove.Reason reason,
        PlacementGroupId source,
        PlacementGroupId target,
        Optional<VolumeId> root,
        long eligibleBits,
        int maxSlots,
        long goalBytes,
        long spaceBytes) {
    /** Deleted snapshots keep their space during a move, so none takes long. */
    static final long MAX_BYTES = 64L << 30;

    /**
     * What a family holds in a group.
     *
     * @param merging whether it has merges to catch up on there, which a move would hold up
     */
    public record Family(VolumeId root, List<Long> bytesBySlot, boolean merging) {
        public long bytes() {
            return bytesIn(SlotBits.ALL);
        }

        public long bytesIn(long slotBits) {
            return SlotBits.slots(slotBits).mapToLong(bytesBySlot::get).sum();
        }
    }

    /**
     * The slots to move; 0 if none fits, or helps.
     *
     * @param inSource the family's slots there
     * @param sourceBytes and {@code targetBytes}: of the whole groups, for rebalancing
     * @param uncountedBytes what the target may have got since its space was counted
     */
    public long slots(
            Family family, long inSource, long sourceBytes, long targetBytes, long uncountedBytes) {
        long limit = spaceBytes - uncountedBytes;
        long eligible = eligibleBits & inSource;
        if (reason == SlotMove.Reason.REBALANCE) {
            if (sourceBytes <= 2 * targetBytes) {
                return 0;
            }
            // So the two come closer, and no slot ever has to go back.
            limit = Math.min(limit, (sourceBytes - targetBytes) / 2);
        }
        long goal = Math.min(goalBytes, MAX_BYTES);
        List<Integer> all =
                SlotBits.slots(eligible).boxed().sorted(Comparator.reverseOrder()).toList();
        long wanted =
                Math.max(
                        1,
                        (long)
                                ((double) all.size()
                                        * goal
                                        / Math.max(1, family.bytesIn(eligible))));
        int count = (int) Math.min(Math.min(maxSlots, all.size()), wanted);
        // Evenly spaced, so that neighbouring extents stay in different groups. Slot 0 comes last.
        Set<Integer> inTurn = new LinkedHashSet<>();
        IntStream.range(0, count).forEach(i -> inTurn.add(all.get(i * all.size() / count)));
        inTurn.addAll(all);
        long chosen = 0;
        long bytes = 0;
        for (int slot : inTurn) {
            long more = family.bytesBySlot().get(slot);
            boolean isUseless = reason == SlotMove.Reason.REBALANCE && more == 0;
            boolean isEarly =
                    reason == SlotMove.Reason.POOL_CHANGE && slot == 0 && chosen != eligible - 1;
            if (!isUseless
                    && !isEarly
                    && Long.bitCount(chosen) < maxSlots
                    && bytes + more <= (chosen == 0 ? limit : Math.min(limit, goal))) {
                chosen |= 1L << slot;
                bytes += more;
            }
        }
        return chosen;
    }
}
