package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.Slot;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** Chooses a new volume's placement groups in its pool, and spreads its slots over them. Pure. */
public final class SlotAssignment {
    /**
     * No election takes so long. A group without a leader for longer may have lost its majority.
     */
    public static final long UNLED_MS = 30_000;

    // Several heartbeats. A volume opens sooner in a group that has a leader.
    private static final long ELECTING_MS = 6_000;

    // Smaller differences between groups do not matter.
    private static final long STEP_BYTES = 32 << 20;
    private static final double FULL = 0.001;
    private static final double FREE_FOR_NEAR = 0.1;

    /**
     * What is known of a group.
     *
     * @param unledMs for how long it has had no leader: one that may never have one again would
     *     hold the volume up for as long
     * @param free the part of the fullest of its disks that may still be planned with
     */
    public record Seen(long unledMs, long liveBytes, double free) {}

    /**
     * What a new volume asks for.
     *
     * @param width how many groups it gets, if so many are ready
     * @param even whether they get equal shares; else small groups on empty disks get more slots,
     *     and others perhaps none
     * @param near a node
     */
    public record Wish(
            String pool, long sizeBytes, int width, boolean even, Optional<String> near) {}

    /** What a group gets by creations that the map does not show yet. */
    public record Coming(int slots, long provisionedBytes) {
        private static final Coming NOTHING = new Coming(0, 0);

        public Coming plus(Coming other) {
            return new Coming(slots + other.slots, provisionedBytes + other.provisionedBytes);
        }
    }

    private static final class Candidate {
        final PlacementGroup group;
        final Seen seen;
        int rank;
        double crowd;
        double weight;
        int slots;

        Candidate(PlacementGroup group, Seen seen) {
            this.group = group;
            this.seen = seen;
        }

        List<Replica> replicas() {
            return group.replicaSet().replicas();
        }

        double liveBytes() {
            return (double) (seen.liveBytes() - seen.liveBytes() % STEP_BYTES);
        }
    }

    private SlotAssignment() {}

    /**
     * One placement group per slot. NOT_READY while there is none to take it.
     *
     * @param turn counts the new volumes, so that they begin in different groups
     */
    public static List<PlacementGroupId> forNewVolume(
            ClusterImage image,
            Wish wish,
            long turn,
            Map<PlacementGroupId, Coming> coming,
            Function<PlacementGroup, Seen> seen) {
        List<Candidate> ready = ready(image, wish.pool(), seen);
        weigh(image.volumes(), coming, wish, ready);
        List<Candidate> chosen = best(ready, wish.width());
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            Collections.min(
                            chosen,
                            Comparator.comparingDouble(group -> (group.slots + 0.5) / group.weight))
                    .slots++;
        }
        List<Candidate> inTurn =
                chosen.stream()
                        .filter(each -> each.slots > 0)
                        .sorted(Comparator.comparing(each -> each.group.id()))
                        .toList();
        List<PlacementGroupId> slots = new ArrayList<>();
        for (long next = turn; slots.size() < Slot.COUNT; next++) {
            Candidate each = inTurn.get(Math.floorMod(next, inTurn.size()));
            if (each.slots-- > 0) {
                slots.add(each.group.id());
            }
        }
        return slots;
    }

    /** Without those on full disks, unless there are no others. */
    private static List<Candidate> ready(
            ClusterImage image, String pool, Function<PlacementGroup, Seen> seen) {
        List<Candidate> ready =
                image.placementGroups().values().stream()
                        .filter(
                                group ->
                                        group.state() == PlacementGroup.State.ACTIVE
                                                && group.poolName().equals(pool))
                        .map(group -> new Candidate(group, seen.apply(group)))
                        .filter(each -> each.seen.unledMs() <= UNLED_MS)
                        .toList();
        if (ready.isEmpty()) {
            throw new MirachException(
                            ErrorCode.NOT_READY, "no placement group is ready to take a volume")
                    .withRemedy("mirach pg ls");
        }
        List<Candidate> withSpace = ready.stream().filter(each -> each.seen.free() > 0).toList();
        return withSpace.isEmpty() ? ready : withSpace;
    }

    /**
     * A group's crowd adds up its slots, provisioned bytes and live bytes, each relative to the
     * mean. As factors they would let one empty group take several times its share of thin volumes.
     */
    private static void weigh(
            VolumeTable volumes,
            Map<PlacementGroupId, Coming> coming,
            Wish wish,
            List<Candidate> ready) {
        Function<Candidate, Coming> more =
                each -> coming.getOrDefault(each.group.id(), Coming.NOTHING);
        ToDoubleFunction<Candidate> slots =
                relative(
                        ready,
                        (double) Slot.COUNT / wish.width(),
                        each -> volumes.slotsIn(each.group.id()) + more.apply(each).slots());
        ToDoubleFunction<Candidate> provisioned =
                relative(
                        ready,
                        (double) wish.sizeBytes() / wish.width(),
                        each ->
                                (double) volumes.provisionedBytesIn(each.group.id())
                                        + more.apply(each).provisionedBytes());
        ToDoubleFunction<Candidate> live = relative(ready, STEP_BYTES, Candidate::liveBytes);
        double usual =
                STEP_BYTES
                        + ready.stream()
                                .mapToLong(each -> each.seen.liveBytes())
                                .average()
                                .orElse(0);
        for (Candidate each : ready) {
            double free = Math.max(FULL, Math.ceil(10 * each.seen.free()));
            // An empty group takes four times as many slots as one of the usual size.
            double small = usual / (usual + each.liveBytes());
            each.weight = wish.even() ? 1 : free * small * small;
            each.crowd =
                    (slots.applyAsDouble(each)
                                    + provisioned.applyAsDouble(each)
                                    + live.applyAsDouble(each))
                            / free;
            each.rank = rank(each, wish.near());
        }
    }

    /** A measure as a multiple of its mean, after {@code more} is added to both. */
    private static ToDoubleFunction<Candidate> relative(
            List<Candidate> all, double more, ToDoubleFunction<Candidate> measure) {
        double mean = more + all.stream().mapToDouble(measure).average().orElse(0);
        return each -> (more + measure.applyAsDouble(each)) / mean;
    }

    /** Counts before the crowd. The lowest is the best. */
    private static int rank(Candidate each, Optional<String> near) {
        if (each.seen.unledMs() > ELECTING_MS) {
            return 3;
        }
        return each.replicas().stream()
                .filter(
                        replica ->
                                near.equals(Optional.of(replica.node()))
                                        && each.seen.free() >= FREE_FOR_NEAR)
                .mapToInt(replica -> replica.dataDir().equals(each.group.preferredLeader()) ? 0 : 1)
                .min()
                .orElse(2);
    }

    /** The least crowded first. A disk that an earlier choice has makes a group more crowded. */
    private static List<Candidate> best(List<Candidate> ready, int width) {
        Map<UUID, Integer> used = new HashMap<>();
        ToDoubleFunction<Candidate> crowd =
                each ->
                        each.crowd
                                * (1
                                        + each.replicas().stream()
                                                .mapToInt(
                                                        replica ->
                                                                used.getOrDefault(
                                                                        replica.dataDir(), 0))
                                                .sum());
        Comparator<Candidate> order =
                Comparator.<Candidate>comparingInt(each -> each.rank)
                        .thenComparingDouble(crowd)
                        .thenComparing(each -> each.group.id());
        // Each choice looks at all of these.
        List<Candidate> left =
                new ArrayList<>(ready.stream().sorted(order).limit(4 * Slot.COUNT).toList());
        if (left.size() <= width) {
            return left;
        }
        List<Candidate> chosen = new ArrayList<>();
        while (chosen.size() < width) {
            Candidate next = Collections.min(left, order);
            left.remove(next);
            chosen.add(next);
            next.replicas().forEach(replica -> used.merge(replica.dataDir(), 1, Integer::sum));
        }
        return chosen;
    }
}
