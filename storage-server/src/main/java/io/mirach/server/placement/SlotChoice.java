package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMove;
import java.util.ArrayList;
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

    /** Some slots of a family that could move. */
    public record Pick(Volume root, Family family, long slotBits) {
        public long bytes() {
            return family.bytesIn(slotBits);
        }
    }

    /**
     * What fits and helps, the best first.
     *
     * @param families of the source, the largest first
     * @param sourceBytes and {@code targetBytes}: of the whole groups, for rebalancing
     * @param uncountedBytes what the target may have got since its space was counted
     */
    public List<Pick> picks(
            MetaState state,
            List<Family> families,
            long sourceBytes,
            long targetBytes,
            long uncountedBytes) {
        ClusterImage image = state.image().orElseThrow();
        PlacementGroup group = image.placementGroups().get(target);
        if (group == null || (levelsSizes() && sourceBytes <= 2 * targetBytes)) {
            return List.of();
        }
        Widths widths = new Widths(state, group.poolName());
        long space = spaceBytes - uncountedBytes;
        long gap = sourceBytes - targetBytes;
        // The two come closer, so no slot ever has to go back. To stay whole, a family may
        // overshoot.
        long limit = levelsSizes() ? Math.min(space, gap / 2) : space;
        long wholeLimit = Math.min(MAX_BYTES, levelsSizes() ? Math.min(space, gap / 4 * 3) : space);
        List<Pick> picks = new ArrayList<>();
        for (Family family : families) {
            Volume volume = image.volumes().get(family.root());
            if (volume != null) {
                long eligible = eligibleBits & SlotBits.in(volume, source);
                int most = levelsSizes() ? keeping(widths.kept(volume), volume) : maxSlots;
                boolean staysWhole =
                        most == Slot.COUNT
                                && reason != SlotMove.Reason.POOL_CHANGE
                                && SlotBits.in(volume, target) == 0
                                && family.bytesIn(eligible) <= wholeLimit;
                picks.add(
                        new Pick(
                                volume,
                                family,
                                staysWhole ? eligible : slots(family, eligible, most, limit)));
            }
        }
        picks.removeIf(pick -> pick.slotBits() == 0 || (levelsSizes() && pick.bytes() == 0));
        picks.sort(
                Comparator.comparingLong(
                        pick ->
                                isWholeAndWorthwhile(pick)
                                        ? Math.abs(gap / 2 - pick.bytes())
                                        : Long.MAX_VALUE));
        return picks;
    }

    /** Rebalancing that names a family widens it, whatever the groups hold. */
    private boolean levelsSizes() {
        return reason == SlotMove.Reason.REBALANCE && root.isEmpty();
    }

    /** Many tiny families must not delay the split of a huge one. */
    private boolean isWholeAndWorthwhile(Pick pick) {
        return pick.slotBits() == SlotBits.in(pick.root(), source)
                && SlotBits.in(pick.root(), target) == 0
                && pick.bytes() >= Math.min(goalBytes, MAX_BYTES) / 16;
    }

    /** How many slots may move, so that {@link Widening} finds nothing to undo. */
    private int keeping(int width, Volume volume) {
        int inTarget = Long.bitCount(SlotBits.in(volume, target));
        return width == 1 || inTarget == 0
                ? maxSlots
                : Math.max(
                        0,
                        Math.min(
                                Long.bitCount(SlotBits.in(volume, source)) - 1,
                                Widths.mostSlots(width) - inTarget));
    }

    private long slots(Family family, long eligible, int most, long limit) {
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
        int count = (int) Math.min(Math.min(most, all.size()), wanted);
        // Evenly spaced, so that neighbouring extents stay in different groups. Slot 0 comes last.
        Set<Integer> inTurn = new LinkedHashSet<>();
        IntStream.range(0, count).forEach(i -> inTurn.add(all.get(i * all.size() / count)));
        inTurn.addAll(all);
        long chosen = 0;
        long bytes = 0;
        for (int slot : inTurn) {
            long more = family.bytesBySlot().get(slot);
            boolean isUseless = levelsSizes() && more == 0;
            boolean isEarly =
                    reason == SlotMove.Reason.POOL_CHANGE && slot == 0 && chosen != eligible - 1;
            if (!isUseless
                    && !isEarly
                    && Long.bitCount(chosen) < most
                    && bytes + more <= (chosen == 0 ? limit : Math.min(limit, goal))) {
                chosen |= 1L << slot;
                bytes += more;
            }
        }
        return chosen;
    }
}
