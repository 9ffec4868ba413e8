package io.mirach.server.placement;

import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import io.mirach.server.placement.Load.Dir;
import io.mirach.server.placement.Load.Weighed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Plays levelling through to its end. Choosing only among the disks that are idle now would move
 * replicas to the second best place, and later again. Pure, but it changes the {@link Load}.
 */
final class RebalancePlan {
    /** A data dir may be so far from the mean. */
    private static final double TOLERANCE = 0.1;

    /**
     * Two dirs end closer together if they keep their order with half of the replica moved. A
     * little more, so that ties do not flap.
     */
    private static final double HALF_AND_MORE = 0.52;

    /**
     * @param ready whether it is an improvement even if the moves before it are never made
     */
    record Move(Weighed group, ReplicaMove move, boolean ready) {}

    private final Load load;
    private final List<Move> moves = new ArrayList<>();
    private final Set<Weighed> moved = new HashSet<>();
    // By an earlier stage.
    private final Set<Replica> changed = new HashSet<>();

    private RebalancePlan(Load load) {
        this.load = load;
    }

    static List<Move> moves(Load load) {
        RebalancePlan plan = new RebalancePlan(load);
        plan.spread();
        for (List<Dir> ofClass : load.classes()) {
            List<Dir> known =
                    ofClass.stream()
                            .filter(
                                    dir ->
                                            dir.groups.stream()
                                                    .allMatch(
                                                            group ->
                                                                    group.counted
                                                                            || group.seen.isNew()))
                            .toList();
            // Else many light replicas could stand in for a heavy one, and leave the bytes unequal.
            plan.new Stage(known, true).level();
            plan.new Stage(known, false).level();
        }
        return plan.moves;
    }

    /** Not while a replica is away, or has to leave: the group's one move is kept for that. */
    private boolean isMovable(Weighed group) {
        for (Replica replica : group.replicas) {
            if (load.dir(replica).isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private void add(Departure replica, Dir to, boolean gainsNow) {
        ReplicaMove move = new ReplicaMove(replica.from, to.place, ReplicaMove.Reason.REBALANCE);
        moves.add(new Move(replica.group, move, moved.add(replica.group) && gainsNow));
        load.begin(replica.group, move);
    }

    /** To the pool's class, and to fewer shared failure domains. */
    private void spread() {
        Collection<StorageNode> racks = onePer(node -> node.zone() + "/" + node.rack());
        Collection<StorageNode> zones = onePer(StorageNode::zone);
        for (Weighed group : load.groups) {
            for (int i = 0; i < group.replicas.size(); i++) {
                Departure replica = new Departure(load, group, group.replicas.get(i));
                int cost = replica.cost();
                if (cost > 0
                        && replica.costsLessInAny(
                                cost,
                                group.seen.isMeta()
                                                || FailureDomains.dependsOnRack(
                                                        group.seen.pool(), cost)
                                        ? racks
                                        : zones)
                        && isMovable(group)) {
                    replica.best(to -> replica.costAt(to) < cost)
                            .ifPresent(to -> add(replica, to, true));
                }
            }
        }
    }

    private Collection<StorageNode> onePer(Function<StorageNode, String> domain) {
        return List.copyOf(
                load.image.nodes().values().stream()
                        .collect(Collectors.toMap(domain, node -> node, (one, other) -> one))
                        .values());
    }

    /** Levels the dirs of a class by its heavy replicas alone, or then by moving the light ones. */
    private final class Stage {
        private final boolean heavy;
        private final double mean;
        private final Comparator<Dir> byFill =
                Comparator.comparingDouble(this::fill).thenComparingInt(dir -> dir.index);
        // The emptiest first.
        private final List<Dir> targets;
        private final Map<Dir, Double> fillAtFirst = new HashMap<>();

        Stage(List<Dir> dirs, boolean heavy) {
            this.heavy = heavy;
            this.mean =
                    dirs.stream().mapToDouble(dir -> fill(dir) * dir.capacity()).sum()
                            / dirs.stream().mapToDouble(Dir::capacity).sum();
            this.targets = new ArrayList<>(dirs);
            targets.sort(byFill);
            dirs.forEach(dir -> fillAtFirst.put(dir, fill(dir)));
            moves.forEach(
                    earlier -> changed.addAll(List.of(earlier.move().from(), earlier.move().to())));
        }

        private double fill(Dir dir) {
            return (heavy ? dir.heavyWeight : dir.weight) / dir.capacity();
        }

        /** Each move lowers the sum of the squares of the fills, so this ends. */
        void level() {
            NavigableSet<Dir> sources = new TreeSet<>(byFill);
            sources.addAll(targets);
            while (!sources.isEmpty()) {
                Dir from = sources.pollLast();
                relief(from)
                        .ifPresent(
                                best -> {
                                    List<Dir> both = List.of(from, best.to());
                                    boolean gainsNow =
                                            !changed.contains(from.place)
                                                    && !changed.contains(best.to().place)
                                                    && fillAtFirst.get(from)
                                                                    - fillAtFirst.get(best.to())
                                                            > leastGap(
                                                                    best.replica().group,
                                                                    from,
                                                                    best.to());
                                    sources.remove(best.to());
                                    both.forEach(
                                            dir ->
                                                    targets.remove(
                                                            Collections.binarySearch(
                                                                    targets, dir, byFill)));
                                    add(best.replica(), best.to(), gainsNow);
                                    both.forEach(
                                            dir ->
                                                    targets.add(
                                                            -1
                                                                    - Collections.binarySearch(
                                                                            targets, dir, byFill),
                                                            dir));
                                    sources.addAll(both);
                                });
            }
        }

        /** The best move away from a dir. */
        private Optional<Relief> relief(Dir from) {
            double fill = fill(from);
            double below = fill > mean * (1 + TOLERANCE) ? fill : mean * (1 - TOLERANCE);
            Optional<Relief> best = Optional.empty();
            for (Weighed group : from.groups) {
                double limit =
                        Math.min(below, fill - HALF_AND_MORE * group.weight / from.capacity());
                if (group.isHeavy() != heavy
                        || fill(targets.get(0)) >= limit
                        || !isMovable(group)) {
                    continue;
                }
                Departure replica = new Departure(load, group, from.place);
                int cost = replica.cost();
                for (int i = 0; cost < FailureDomains.FORBIDDEN && i < targets.size(); i++) {
                    Dir to = targets.get(i);
                    if (replica.costAt(to) > cost) {
                        continue;
                    }
                    if (fill(to) >= limit) {
                        break;
                    }
                    double gain = group.weight * (fill - fill(to) - leastGap(group, from, to));
                    if (gain > 0 && replica.fits(to)) {
                        if (best.isEmpty() || gain > best.get().gain()) {
                            best = Optional.of(new Relief(replica, to, gain));
                        }
                        break;
                    }
                }
            }
            return best;
        }
    }

    private record Relief(Departure replica, Dir to, double gain) {}

    /** Between the fills of two dirs, for a move to be worth it. */
    private static double leastGap(Weighed group, Dir from, Dir to) {
        return HALF_AND_MORE * group.weight * (1 / from.capacity() + 1 / to.capacity());
    }
}
