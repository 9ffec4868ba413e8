package io.mirach.server.placement;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.ReplicaMove;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Says between which groups slots are to move next, and which groups are to be retired. Each disk
 * takes part in one move at a time. Confined to one plan.
 */
@NullMarked
public final class SlotPlan {
    // A group that takes less of a disk leaves room to grow, and its replicas are small enough to
    // level.
    private static final int LEAST_PART_OF_DISK = 8;
    private static final int RETIRE_ABOVE_PER_DIR = 12;
    private static final int RETIRE_TO_PER_DIR = 10;
    private static final Comparator<Load.Weighed> BY_BYTES =
            Comparator.comparingLong(group -> group.bytes);

    private final MetaState state;
    private final ClusterImage image;
    private final ClusterSight sight;
    private final SlotMoves moves;
    private final Load load;
    private final Predicate<Volume> canMove;
    private final RecoveryHold hold;
    private final Map<String, List<Load.Weighed>> staying = new TreeMap<>();
    private final Map<PlacementGroupId, Load.Weighed> stayingById = new TreeMap<>();
    private final Map<String, Widths> widths = new HashMap<>();
    private final List<Load.Weighed> retiring = new ArrayList<>();
    private final Set<UUID> busyDirs = new HashSet<>();
    private final List<SlotChoice> choices = new ArrayList<>();
    private boolean repairs;

    /**
     * @param canMove whether a move of a root's family can begin now
     */
    public SlotPlan(MetaState state, ClusterSight sight, Predicate<Volume> canMove) {
        this.state = state;
        this.image = state.image().orElseThrow();
        this.sight = sight;
        this.moves = state.moves();
        this.hold = RecoveryHold.of(state);
        this.canMove = canMove;
        this.load = new Load(image, sight, GroupInSight.every(image, sight));
        Set<PlacementGroupId> moving = moves.busyGroups();
        for (Load.Weighed group : load.groups.subList(1, load.groups.size())) {
            if (moves.retirement().groups().contains(group.id())) {
                retiring.add(group);
            } else {
                staying.computeIfAbsent(group.seen.pool().name(), pool -> new ArrayList<>())
                        .add(group);
                stayingById.put(group.id(), group);
            }
            Optional<ReplicaMove> move = group.seen.replicaSet().move();
            boolean rebuilds =
                    move.isEmpty()
                            && group.seen
                                    .leader()
                                    .filter(view -> !view.members().learners().isEmpty())
                                    .isPresent();
            repairs |=
                    rebuilds
                            || move.filter(each -> each.reason() != ReplicaMove.Reason.REBALANCE)
                                    .isPresent();
            if (rebuilds || move.isPresent() || moving.contains(group.id())) {
                occupy(group);
            }
        }
    }

    /** The replicas of removed groups go. */
    public static List<Step> removals(ClusterSight sight, Retirement retirement) {
        return sight.held().stream()
                .flatMap(
                        held ->
                                Stream.ofNullable(retirement.removed().get(held.raftGroupId()))
                                        .<Step>map(
                                                id ->
                                                        new GroupStep.RemoveReplica(
                                                                new GroupStep.Group(
                                                                        id.toString(),
                                                                        held.raftGroupId(),
                                                                        Optional.of(id)),
                                                                held.dataDir(),
                                                                Long.MAX_VALUE)))
                .toList();
    }

    private void occupy(Load.Weighed group) {
        group.seen.replicaSet().holders().forEach(replica -> busyDirs.add(replica.dataDir()));
    }

    private boolean isSound(Load.Weighed group) {
        return group.seen.state() == PlacementGroup.State.ACTIVE
                && group.seen.isWhole()
                && group.counted
                && !hold.covers(group.id());
    }

    private boolean isIdle(Load.Weighed group) {
        return isSound(group)
                && group.replicas.stream()
                        .noneMatch(replica -> busyDirs.contains(replica.dataDir()));
    }

    /**
     * @param isSettled whether a group is known to have no slot whose move would help
     */
    public List<SlotChoice> choices(Predicate<PlacementGroupId> isSettled) {
        if (Layout.of(image).levelling() == Layout.Levelling.ON) {
            moves.poolChanges().values().stream()
                    .sorted(Comparator.comparingLong(PoolChange::orderedAtMs))
                    .forEach(this::changePool);
            if (!repairs) {
                retiring.forEach(this::empty);
            }
            if (!repairs && !sight.disks().isFilling()) {
                staying.values().forEach(pool -> rebalance(pool, isSettled));
            }
            // Clones come in bursts, and write at once. So this does not wait until filling ends.
            if (!repairs) {
                Stream.concat(image.volumes().parents(), image.volumes().striped())
                        .filter(volume -> volume.origin().isEmpty())
                        .map(Volume::id)
                        .distinct()
                        .forEach(this::widen);
            }
        }
        return choices;
    }

    /** The moves that must give their space back, since guests have filled a disk of the target. */
    public List<SlotMove> overfilling() {
        return moves.underWay().values().stream()
                .filter(move -> move.phase().canBeCancelled())
                .filter(
                        move ->
                                load.groups.stream()
                                        .skip(1)
                                        .anyMatch(
                                                group ->
                                                        group.id().equals(move.target())
                                                                && load.isOverfilled(group)))
                .toList();
    }

    private void choose(
            SlotMove.Reason reason,
            Load.Weighed source,
            Load.Weighed target,
            Optional<VolumeId> root,
            long eligibleBits,
            int maxSlots,
            long goalBytes) {
        choices.add(
                new SlotChoice(
                        reason,
                        source.id(),
                        target.id(),
                        root,
                        eligibleBits,
                        maxSlots,
                        goalBytes,
                        load.spaceToGrow(target)));
        occupy(source);
        occupy(target);
    }

    private Widths widthsIn(String pool) {
        return widths.computeIfAbsent(pool, name -> new Widths(state, name));
    }

    /** Waits for the best target if that is busy: another might share the family's disks. */
    private void widen(VolumeId id) {
        Volume root = requireNonNull(image.volumes().get(id));
        String pool = image.poolOf(root);
        int width = widthsIn(pool).needed(root);
        if (width == 1 || moves.poolChanges().containsKey(id)) {
            return;
        }
        new Widening(root, load, stayingById)
                .next(
                        width,
                        widthsIn(pool).forClones(root),
                        group ->
                                group.seen.pool().name().equals(pool)
                                        && isSound(group)
                                        && load.spaceToGrow(group) > 0)
                .filter(
                        shift ->
                                isIdle(shift.source())
                                        && isIdle(shift.target())
                                        && canMove.test(root))
                .ifPresent(
                        shift ->
                                choose(
                                        SlotMove.Reason.REBALANCE,
                                        shift.source(),
                                        shift.target(),
                                        Optional.of(id),
                                        SlotBits.ALL,
                                        shift.slots(),
                                        SlotChoice.MAX_BYTES));
    }

    /**
     * Spreads the slots evenly over as many groups as a new volume would get. Sources take turns,
     * so that each has time for its merges.
     */
    private void changePool(PoolChange change) {
        Volume root = requireNonNull(image.volumes().get(change.volume()));
        long left = change.bitsLeft(image);
        long slotBytes = change.bytes() / Math.max(1, change.slots());
        List<Load.Weighed> targets =
                staying.getOrDefault(change.to(), List.of()).stream()
                        .filter(group -> load.spaceToGrow(group) > slotBytes)
                        .toList();
        if (targets.isEmpty() || !canMove.test(root)) {
            return;
        }
        Widths there = widthsIn(change.to());
        int ofNew =
                there.ofNew(
                        root.sizeBytes(),
                        root.stripes(),
                        dir -> Optional.ofNullable(sight.rooms().get(dir)));
        int width = Math.min(targets.size(), Math.max(there.needed(root), ofNew));
        int share = (Slot.COUNT + width - 1) / width;
        ToIntFunction<Load.Weighed> slots = group -> Long.bitCount(SlotBits.in(root, group.id()));
        int missing =
                width - (int) targets.stream().filter(group -> slots.applyAsInt(group) > 0).count();
        Optional<Load.Weighed> target =
                targets.stream()
                        .filter(this::isIdle)
                        .filter(group -> slots.applyAsInt(group) < share)
                        .filter(group -> missing > 0 || slots.applyAsInt(group) > 0)
                        .min(
                                Comparator.comparingInt(slots)
                                        .thenComparing(
                                                new Widening(root, load, stayingById)
                                                        .asNewGroup()));
        // Each missing group must still get some.
        int fairPart = (int) Math.ceil((double) Long.bitCount(left) / Math.max(1, missing));
        // Slot 0 waits until it can go with all that is left.
        long eligible = (left & ~SlotBits.in(root, root.slots().get(0))) == 0 ? left : left & ~1L;
        Optional<Load.Weighed> source =
                load.groups.stream()
                        .skip(1)
                        .filter(this::isIdle)
                        .filter(group -> (eligible & SlotBits.in(root, group.id())) != 0)
                        .max(
                                Comparator.comparingInt(slots)
                                        .thenComparing(
                                                group -> !group.id().equals(root.slots().get(0))));
        if (source.isPresent() && target.isPresent()) {
            choose(
                    SlotMove.Reason.POOL_CHANGE,
                    source.get(),
                    target.get(),
                    Optional.of(root.id()),
                    eligible,
                    Math.min(fairPart, share - slots.applyAsInt(target.get())),
                    SlotChoice.MAX_BYTES);
        }
    }

    private void empty(Load.Weighed group) {
        List<Load.Weighed> pool = staying.getOrDefault(group.seen.pool().name(), List.of());
        Optional<Load.Weighed> target =
                pool.stream()
                        .filter(this::isIdle)
                        .filter(each -> load.spaceToGrow(each) > 0)
                        .min(BY_BYTES.thenComparing(each -> image.volumes().slotsIn(each.id())));
        if (isIdle(group) && target.isPresent() && image.volumes().slotsIn(group.id()) > 0) {
            image.volumes().values().stream()
                    .filter(
                            volume ->
                                    volume.slots().contains(group.id())
                                            && !moves.poolChanges().containsKey(volume.id())
                                            && canMove.test(volume))
                    .findFirst()
                    .ifPresent(
                            root ->
                                    choose(
                                            SlotMove.Reason.RETIREMENT,
                                            group,
                                            target.get(),
                                            Optional.of(root.id()),
                                            SlotBits.ALL,
                                            Slot.COUNT,
                                            Math.max(Load.EMPTY_BYTES, mean(pool) / 2)));
        }
    }

    private static long mean(List<Load.Weighed> groups) {
        return (long) groups.stream().mapToLong(group -> group.bytes).average().orElse(0);
    }

    private void rebalance(List<Load.Weighed> pool, Predicate<PlacementGroupId> isSettled) {
        long mean = mean(pool);
        List<Load.Weighed> bySize = pool.stream().sorted(BY_BYTES).toList();
        for (int i = bySize.size() - 1; i >= 0 && bySize.get(i).bytes > mean; i--) {
            Load.Weighed large = bySize.get(i);
            if (isIdle(large)
                    && !isSettled.test(large.id())
                    && large.bytes
                            > Math.max(
                                    Load.EMPTY_BYTES,
                                    load.smallestDisk(large) / LEAST_PART_OF_DISK)) {
                bySize.stream()
                        .takeWhile(small -> 2 * small.bytes < large.bytes && small.bytes < mean)
                        .filter(this::isIdle)
                        // A move within the same disks would only split a volume.
                        .filter(small -> !small.replicas.containsAll(large.replicas))
                        .filter(small -> load.spaceToGrow(small) > 0)
                        .findFirst()
                        .ifPresent(
                                small ->
                                        choose(
                                                SlotMove.Reason.REBALANCE,
                                                large,
                                                small,
                                                Optional.empty(),
                                                SlotBits.ALL,
                                                Slot.COUNT,
                                                Math.min(large.bytes - mean, mean - small.bytes)));
            }
        }
    }

    /**
     * The groups that a class has too many of for its disks. None while a disk's class is unknown.
     */
    public List<PlacementGroupId> surplus() {
        Map<String, Integer> dirs = new TreeMap<>();
        for (StorageNode node : image.nodes().values()) {
            for (DataDir dir : node.dataDirs()) {
                if (node.duty().state() != NodeDuty.State.DRAINING
                        && !node.duty().drains(dir.id())) {
                    ClusterSight.Room room = sight.rooms().get(dir.id());
                    if (room == null) {
                        return List.of();
                    }
                    dirs.merge(room.deviceClass(), 1, Integer::sum);
                }
            }
        }
        return dirs.entrySet().stream()
                .flatMap(each -> surplus(each.getKey(), each.getValue()).stream())
                .toList();
    }

    private List<PlacementGroupId> surplus(String deviceClass, int dirs) {
        List<Load.Weighed> groups =
                staying.values().stream()
                        .flatMap(List::stream)
                        .filter(group -> group.seen.pool().deviceClass().equals(deviceClass))
                        .sorted(BY_BYTES)
                        .toList();
        int replicas = groups.stream().mapToInt(group -> group.replicas.size()).sum();
        if (replicas <= RETIRE_ABOVE_PER_DIR * dirs
                || groups.stream().anyMatch(group -> !group.counted)) {
            return List.of();
        }
        Map<String, Integer> spare = new HashMap<>();
        staying.forEach(
                (name, pool) ->
                        spare.put(name, pool.size() - Math.max(1, GrowthPlan.needed(load, pool))));
        List<PlacementGroupId> surplus = new ArrayList<>();
        for (Load.Weighed group : groups) {
            Pool pool = group.seen.pool();
            if (replicas > RETIRE_TO_PER_DIR * dirs
                    && pool.fixedGroups().isEmpty()
                    && dirs >= pool.replicas()
                    && spare.merge(pool.name(), -1, Integer::sum) >= 0) {
                surplus.add(group.id());
                replicas -= group.replicas.size();
            }
        }
        return surplus;
    }
}
