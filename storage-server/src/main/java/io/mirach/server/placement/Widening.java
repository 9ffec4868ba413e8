package io.mirach.server.placement;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the next move that spreads a family over more groups or disks. Rebalancing undoes none of
 * them (see {@link SlotChoice}), so the two come to rest. Confined to one plan.
 */
@NullMarked
final class Widening {
    /** So many slots are to move. */
    record Shift(Load.Weighed source, Load.Weighed target, int slots) {}

    private final Load load;
    private final Collection<Load.Weighed> staying;
    private final Map<Load.Weighed, Integer> slotsInGroup = new LinkedHashMap<>();
    private final Map<UUID, Integer> slotsOnDisk = new HashMap<>();

    /**
     * @param staying the groups that are not being retired
     */
    Widening(Volume root, Load load, Map<PlacementGroupId, Load.Weighed> staying) {
        this.load = load;
        this.staying = staying.values();
        SlotBits.counts(root)
                .forEach(
                        (id, slots) -> {
                            Load.Weighed group = staying.get(id);
                            if (group != null) {
                                slotsInGroup.put(group, slots);
                                group.replicas.forEach(
                                        replica ->
                                                slotsOnDisk.merge(
                                                        replica.dataDir(), slots, Integer::sum));
                            }
                        });
    }

    private int slotsIn(Load.Weighed group) {
        return slotsInGroup.getOrDefault(group, 0);
    }

    /** The family's slots on each of the group's disks, added up. */
    private int slotsOnDisksOf(Load.Weighed group) {
        return group.replicas.stream()
                .mapToInt(replica -> slotsOnDisk.getOrDefault(replica.dataDir(), 0))
                .sum();
    }

    /** The best first. Provisioned bytes count too, since thin volumes fill later. */
    Comparator<Load.Weighed> asNewGroup() {
        return Comparator.comparingInt(this::slotsOnDisksOf)
                .thenComparingLong(
                        group -> group.bytes + load.image.volumes().provisionedBytesIn(group.id()));
    }

    /**
     * @param width see {@link Widths#needed}
     * @param forClones see {@link Widths#forClones}
     * @param takesSlots whether a group can be a target
     */
    Optional<Shift> next(int width, int forClones, Predicate<Load.Weighed> takesSlots) {
        Set<Load.Weighed> held = slotsInGroup.keySet();
        // A retirement moves the others first.
        if (held.stream().mapToInt(this::slotsIn).sum() < Slot.COUNT) {
            return Optional.empty();
        }
        Comparator<Load.Weighed> bySlots = Comparator.comparingInt(this::slotsIn);
        Load.Weighed largest = Collections.max(held, bySlots);
        boolean isNarrow = held.size() < width || slotsIn(largest) > Widths.mostSlots(width);
        // Groups may share disks. The limit ends a chase after replicas that rebalancing moves.
        boolean isPiledUp =
                forClones > 1
                        && held.size() < 2 * forClones
                        && Collections.max(slotsOnDisk.values()) > Widths.mostSlots(forClones);
        if (!isNarrow && !isPiledUp) {
            return Optional.empty();
        }
        int share = Slot.COUNT / width;
        if (isNarrow && held.size() >= width) {
            return held.stream()
                    .filter(group -> slotsIn(group) < share)
                    .filter(takesSlots)
                    .min(bySlots)
                    .map(
                            target ->
                                    new Shift(
                                            largest,
                                            target,
                                            Math.min(
                                                    share - slotsIn(target),
                                                    slotsIn(largest) - share)));
        }
        return staying.stream()
                .filter(group -> slotsIn(group) == 0)
                .filter(takesSlots)
                .min(asNewGroup())
                .map(
                        target ->
                                isNarrow
                                        ? new Shift(
                                                largest,
                                                target,
                                                Math.min(share, slotsIn(largest) / 2))
                                        : offBusiestDisks(target, share))
                .filter(shift -> shift.slots() > 0);
    }

    /** As many slots as level the disks that the two groups do not share. */
    private Shift offBusiestDisks(Load.Weighed target, int share) {
        Load.Weighed source =
                Collections.max(
                        slotsInGroup.keySet(),
                        Comparator.comparingInt(this::slotsOnDisksOf)
                                .thenComparingInt(this::slotsIn));
        int apart =
                (int)
                        source.replicas.stream()
                                .filter(replica -> !target.replicas.contains(replica))
                                .count();
        int levelling = (slotsOnDisksOf(source) - slotsOnDisksOf(target)) / Math.max(1, 2 * apart);
        return new Shift(source, target, Math.min(levelling, Math.min(share, slotsIn(source) - 1)));
    }
}
