package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Spreads a new volume's slots over the placement groups of its pool. Pure. */
public final class SlotAssignment {
    /**
     * No election takes so long. A group without a leader for longer may have lost its majority.
     */
    public static final long UNLED_MS = 30_000;

    // Smaller differences between groups do not matter.
    private static final long STEP_BYTES = 32 << 20;
    private static final double FULL = 0.001;

    /**
     * What is known of a group.
     *
     * @param unledMs for how long it has had no leader: one that may never have one again would
     *     hold the volume up for as long
     * @param free the part of the fullest of its disks that may still be planned with
     */
    public record Seen(long unledMs, long liveBytes, double free) {}

    private static final class Candidate {
        final PlacementGroupId id;
        final double weight;
        final double crowd;
        int slots;

        Candidate(PlacementGroupId id, double weight, int slotsOfOthers) {
            this.id = id;
            this.weight = weight;
            this.crowd = (slotsOfOthers + 1) / weight;
        }
    }

    private SlotAssignment() {}

    /**
     * One placement group per slot. Small groups on empty disks get more of them. NOT_READY while
     * there is none to take it.
     *
     * @param turn counts the new volumes, so that they begin in different groups
     */
    public static List<PlacementGroupId> forNewVolume(
            ClusterImage image, String pool, long turn, Function<PlacementGroup, Seen> seen) {
        List<Candidate> chosen = candidates(image, pool, seen);
        if (chosen.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NOT_READY, "no placement group is ready to take a volume")
                    .withRemedy("mirach pg ls");
        }
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            Collections.min(
                            chosen,
                            Comparator.comparingDouble(group -> (group.slots + 0.5) / group.weight))
                    .slots++;
        }
        List<Candidate> inTurn =
                chosen.stream()
                        .filter(group -> group.slots > 0)
                        .sorted(Comparator.comparing(group -> group.id))
                        .toList();
        List<PlacementGroupId> slots = new ArrayList<>();
        for (long next = turn; slots.size() < Slot.COUNT; next++) {
            Candidate group = inTurn.get(Math.floorMod(next, inTurn.size()));
            if (group.slots-- > 0) {
                slots.add(group.id);
            }
        }
        return slots;
    }

    /** The least crowded first. */
    private static List<Candidate> candidates(
            ClusterImage image, String pool, Function<PlacementGroup, Seen> seen) {
        Map<PlacementGroupId, Seen> ready =
                image.placementGroups().values().stream()
                        .filter(
                                group ->
                                        group.state() == PlacementGroup.State.ACTIVE
                                                && group.poolName().equals(pool))
                        .collect(Collectors.toMap(PlacementGroup::id, seen));
        ready.values().removeIf(group -> group.unledMs() > UNLED_MS);
        double usual =
                STEP_BYTES + ready.values().stream().mapToLong(Seen::liveBytes).average().orElse(0);
        return ready.entrySet().stream()
                .map(
                        group ->
                                new Candidate(
                                        group.getKey(),
                                        weight(group.getValue(), usual),
                                        image.volumes().slotsIn(group.getKey())))
                .sorted(
                        Comparator.<Candidate>comparingDouble(group -> group.crowd)
                                .thenComparing(group -> group.id))
                .limit(Slot.COUNT)
                .toList();
    }

    /** An empty group takes four times as much as one of the usual size. */
    private static double weight(Seen group, double usualBytes) {
        double small =
                usualBytes / (usualBytes + group.liveBytes() - group.liveBytes() % STEP_BYTES);
        return Math.max(FULL, Math.ceil(10 * group.free())) * small * small;
    }
}
