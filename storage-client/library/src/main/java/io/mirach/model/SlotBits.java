package io.mirach.model;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Sets of slots as numbers: bit i is slot i. Not part of the client's API. */
@NullMarked
public final class SlotBits {
    public static final long ALL = -1L;

    private SlotBits() {}

    public static long ofExtent(long extent) {
        return 1L << (extent % Slot.COUNT);
    }

    public static IntStream slots(long bits) {
        return IntStream.range(0, Slot.COUNT).filter(slot -> (bits >>> slot & 1) != 0);
    }

    public static long where(IntPredicate included) {
        return IntStream.range(0, Slot.COUNT).filter(included).mapToLong(slot -> 1L << slot).sum();
    }

    /** The slots of a volume that lie in a group. */
    public static long in(Volume volume, PlacementGroupId group) {
        return where(slot -> volume.slots().get(slot).equals(group));
    }

    /** How many slots a volume has in each of its groups. */
    public static SortedMap<PlacementGroupId, Integer> counts(Volume volume) {
        SortedMap<PlacementGroupId, Integer> counts = new TreeMap<>();
        volume.slots().forEach(group -> counts.merge(group, 1, Integer::sum));
        return counts;
    }

    /** The slots that a range touches, by their groups. */
    public static SortedMap<PlacementGroupId, Long> byGroup(
            List<PlacementGroupId> slots, int extentBytes, BlockRange range) {
        long blocksPerExtent = extentBytes / Block.BYTES;
        long first = range.firstBlock() / blocksPerExtent;
        long last = Math.min(first + Slot.COUNT - 1, (range.endBlock() - 1) / blocksPerExtent);
        SortedMap<PlacementGroupId, Long> groups = new TreeMap<>();
        for (long extent = first; extent <= last; extent++) {
            groups.merge(slots.get(Slot.ofExtent(extent).index()), ofExtent(extent), Long::sum);
        }
        return groups;
    }
}
