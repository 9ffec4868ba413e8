package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.ReplicaMove.Reason;
import io.mirach.model.StorageNode;
import io.mirach.server.placement.Load.Dir;
import io.mirach.server.placement.Load.Weighed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Decides which replicas move, and where to: away from nodes and disks that are being emptied, stay
 * away or are lost, and then as the {@link RebalancePlan} says. One move of a group at a time, and
 * one to a disk, whose copies would only wait for one another. Pure.
 */
final class MovePlan {

    private final ClusterImage image;
    private final ClusterSight sight;

    private final Load load;
    private final boolean replacesAway;
    // The receivers of moves, but for those of rebalancing, which give way.
    private final Set<Replica> busy = new HashSet<>();

    // Those that receive a member anew.
    private final Set<Replica> rebuilding = new HashSet<>();
    // Both ends of all moves.
    private final Set<Replica> engaged = new HashSet<>();
    private final Set<Weighed> begun = new HashSet<>();
    private final List<Step> steps = new ArrayList<>();

    /** It changes the load. */
    MovePlan(Load load) {
        this.image = load.image;
        this.sight = load.sight;
        this.load = load;
        this.replacesAway = isLocal();
        for (Weighed group : load.groups) {
            group.seen
                    .replicaSet()
                    .move()
                    .filter(move -> mayCopy(group.seen))
                    .ifPresent(this::engage);
            Set<UUID> learners =
                    group.seen.known().map(view -> view.members().learners()).orElse(Set.of());
            for (Replica member : group.seen.replicaSet().replicas()) {
                if (!group.seen.isMeta() && learners.contains(member.dataDir())) {
                    rebuilding.add(member);
                }
            }
        }
    }

    /** A group without a quorum copies nothing, and must not hold up the repair of others. */
    private boolean mayCopy(GroupInSight group) {
        List<Replica> members = group.replicaSet().replicas();
        return group.leader().isPresent()
                || 2
                                * members.stream()
                                        .filter(
                                                member ->
                                                        sight.rooms().containsKey(member.dataDir()))
                                        .count()
                        > members.size();
    }

    Prospect prospect() {
        List<Prospect.Finding> stuck = new ArrayList<>();
        for (Leaving each : leaving()) {
            if (each.group().seen.isMeta() && MetaPlan.shrinks(load)) {
                continue;
            }
            Departure replica = Departure.forced(load, each.group(), each.replica());
            replica.obstacle(withoutWaiting(replica))
                    .ifPresent(why -> stuck.add(finding(replica, why)));
        }
        List<Prospect.Finding> misplaced = new ArrayList<>();
        List<Prospect.Move> moves = new ArrayList<>();
        for (Weighed group : load.groups) {
            for (Replica member : group.replicas) {
                Departure replica = new Departure(load, group, member);
                replica.misplacement().ifPresent(why -> misplaced.add(finding(replica, why)));
            }
            group.seen
                    .replicaSet()
                    .move()
                    .filter(move -> move.reason() == Reason.REBALANCE)
                    .ifPresent(
                            move ->
                                    moves.add(
                                            new Prospect.Move(
                                                    group.seen.group(), move, group.bytes, true)));
        }
        RebalancePlan.moves(load)
                .forEach(
                        each ->
                                moves.add(
                                        new Prospect.Move(
                                                each.group().seen.group(),
                                                each.move(),
                                                each.group().bytes,
                                                false)));
        return new Prospect(moves, stuck, misplaced);
    }

    private static Prospect.Finding finding(Departure replica, String why) {
        return new Prospect.Finding(
                replica.group.seen.group(), replica.group.seen.pool(), replica.from, why);
    }

    List<Step> steps() {
        for (Leaving each : leaving()) {
            if (!begun.contains(each.group())) {
                leave(each);
            }
        }
        for (Weighed group : load.groups) {
            group.seen
                    .replicaSet()
                    .move()
                    .filter(move -> isPointless(group.seen, move) || givesWay(group.seen, move))
                    .flatMap(move -> cancel(group.seen, move))
                    .ifPresent(steps::add);
        }
        if (Layout.of(image).levelling() == Layout.Levelling.ON
                && !load.sight.disks().isFilling()) {
            RebalancePlan.moves(load).forEach(this::level);
        }
        return steps;
    }

    // ---- Moves under way ----

    private boolean isPointless(GroupInSight group, ReplicaMove move) {
        boolean mayStay = reasonToLeave(move.from()).isEmpty();
        boolean cameBack =
                move.reason() == Reason.AWAY
                        && sight.up().contains(move.from().node())
                        && !sight.disks().out().contains(move.from().dataDir());
        return reasonToLeave(move.to()).isPresent()
                || sight.away().contains(move.to().node())
                || isOverfull(group, move.to())
                || (mayStay && (cameBack || move.reason() == Reason.DRAIN));
    }

    /** To a repair that needs its group or its receiver, or to an administrator. */
    private boolean givesWay(GroupInSight group, ReplicaMove move) {
        if (move.reason() == Reason.REBALANCE && reasonToLeave(move.from()).isEmpty()) {
            return lacksAnother(group, move.from())
                    || busy.contains(move.to())
                    || rebuilding.contains(move.to())
                    || Layout.of(image).levelling() == Layout.Levelling.STOPPED;
        }
        return WithinDomain.includes(image, group, move.from(), move.to())
                && wouldWaitWithinDomain(group, move.from());
    }

    /**
     * See {@link WithinDomain}: it would wait for a repair, which waits for the group's one move.
     */
    private boolean wouldWaitWithinDomain(GroupInSight group, Replica from) {
        boolean votes =
                group.known()
                        .filter(view -> view.members().voters().contains(from.dataDir()))
                        .isPresent();
        return votes && sight.rooms().containsKey(from.dataDir()) && lacksAnother(group, from);
    }

    private boolean lacksAnother(GroupInSight group, Replica one) {
        return group.replicaSet().replicas().stream()
                .filter(other -> !other.equals(one))
                .anyMatch(other -> needsRepair(group, other));
    }

    /** When many nodes are away, such as a zone, only a drain replaces them. */
    private boolean needsRepair(GroupInSight group, Replica member) {
        return reasonToLeave(group, member)
                .filter(reason -> reason != Reason.DRAIN || !sight.up().contains(member.node()))
                .isPresent();
    }

    private boolean isOverfull(GroupInSight group, Replica replica) {
        ClusterSight.Room room = sight.rooms().get(replica.dataDir());
        return group.group().placementGroup().isPresent() && room != null && room.low();
    }

    private static Optional<Step> cancel(GroupInSight group, ReplicaMove move) {
        return group.known()
                .filter(view -> !view.members().voters().contains(move.to().dataDir()))
                .map(
                        view ->
                                new GroupStep.CancelMove(
                                        group.group(),
                                        view.leader(),
                                        move.to().dataDir(),
                                        view.members(),
                                        group.replicaSet().version()));
    }

    // ---- Away from a node or a disk ----

    private record Leaving(Weighed group, Replica replica, Reason reason, long copies) {}

    /** Repairs before drains, and the groups with the fewest copies first. */
    private List<Leaving> leaving() {
        List<Leaving> all = new ArrayList<>();
        for (Weighed weighed : load.groups) {
            GroupInSight group = weighed.seen;
            if (group.replicaSet().move().isPresent() || group.known().isEmpty()) {
                continue;
            }
            for (Replica replica : group.replicaSet().replicas()) {
                reasonToLeave(group, replica)
                        .ifPresent(
                                reason ->
                                        all.add(
                                                new Leaving(
                                                        weighed, replica, reason, copies(group))));
            }
        }
        all.sort(
                Comparator.<Leaving, Boolean>comparing(each -> each.reason() == Reason.DRAIN)
                        .thenComparingLong(Leaving::copies)
                        .thenComparing(each -> each.reason() != Reason.GONE));
        return all;
    }

    private static long copies(GroupInSight group) {
        LeaderView view = group.known().orElseThrow();
        return view.members().voters().stream()
                .filter(view.members()::isSound)
                .filter(view::isCurrent)
                .count();
    }

    /** A member also leaves if its disk has no space for it to be rebuilt, or to catch up. */
    private Optional<Reason> reasonToLeave(GroupInSight group, Replica member) {
        UUID dir = member.dataDir();
        boolean cannotBeRebuilt =
                isOverfull(group, member)
                        && group.known()
                                .filter(view -> !view.isCurrent(dir))
                                .filter(
                                        view ->
                                                view.members().learners().contains(dir)
                                                        || isStalled(group, dir))
                                .isPresent();
        return cannotBeRebuilt ? Optional.of(Reason.GONE) : reasonToLeave(member);
    }

    /** Rebalancing would wait for such a voter forever. */
    private boolean isStalled(GroupInSight group, UUID dir) {
        return sight.disks()
                .stalled()
                .contains(new ClusterSight.Held(dir, group.group().raftGroupId()));
    }

    private Optional<Reason> reasonToLeave(Replica replica) {
        StorageNode node = image.nodeOfDataDir(replica.dataDir()).orElse(null);
        if (node == null) {
            return Optional.of(Reason.GONE);
        }
        if (sight.disks().lost().contains(replica.dataDir())
                || (sight.away().contains(replica.node()) && replacesAway)) {
            return Optional.of(Reason.AWAY);
        }
        return node.duty().state() == NodeDuty.State.DRAINING
                        || node.duty().drains(replica.dataDir())
                ? Optional.of(Reason.DRAIN)
                : Optional.empty();
    }

    /**
     * When many nodes are away it is the network or the power: copying everything to the few that
     * are left would help nobody. A node counts only while it holds a replica that could be rebuilt
     * elsewhere, so that an earlier loss does not block the next repair.
     */
    private boolean isLocal() {
        int few = Math.max(1, image.nodes().size() / 4);
        Set<String> away = sight.away();
        if (away.size() <= few) {
            return true;
        }
        Set<String> counted = new HashSet<>();
        for (Weighed group : load.groups) {
            for (Replica member : group.seen.replicaSet().replicas()) {
                if (away.contains(member.node())
                        && !counted.contains(member.node())
                        && mayCopy(group.seen)
                        && hasTarget(group, member)) {
                    counted.add(member.node());
                }
            }
        }
        return counted.size() <= few;
    }

    private boolean hasTarget(Weighed group, Replica member) {
        boolean isMoving = !group.replicas.contains(member);
        return isMoving || new Departure(load, group, member).allowed().findAny().isPresent();
    }

    /**
     * A repair takes the best disk that is idle. A drain has the time to wait for one that spreads
     * the group as well as any.
     */
    private void leave(Leaving leaving) {
        Departure replica = Departure.forced(load, leaving.group(), leaving.replica());
        Predicate<Dir> possible = withoutWaiting(replica);
        replica.best(possible.and(to -> !busy.contains(to.place)))
                .filter(
                        to ->
                                leaving.reason() != Reason.DRAIN
                                        || replica.costAt(to)
                                                == replica.costAt(
                                                        replica.best(possible).orElseThrow()))
                .ifPresent(
                        to -> {
                            ReplicaMove move =
                                    new ReplicaMove(replica.from, to.place, leaving.reason());
                            begin(replica.group, move);
                            load.begin(replica.group, move);
                        });
    }

    private Predicate<Dir> withoutWaiting(Departure replica) {
        GroupInSight group = replica.group.seen;
        boolean waits = wouldWaitWithinDomain(group, replica.from);
        return to -> !waits || !WithinDomain.includes(image, group, replica.from, to.place);
    }

    /** It waits only for its own group and its two dirs. */
    private void level(RebalancePlan.Move planned) {
        GroupInSight group = planned.group().seen;
        ReplicaMove move = planned.move();
        if (planned.ready()
                && group.isWhole()
                && !group.isNew()
                && !begun.contains(planned.group())
                && isIdle(move.from())
                && isIdle(move.to())) {
            begin(planned.group(), move);
        }
    }

    private boolean isIdle(Replica place) {
        return !engaged.contains(place) && !rebuilding.contains(place);
    }

    private void begin(Weighed group, ReplicaMove move) {
        begun.add(group);
        engage(move);
        steps.add(
                new GroupStep.MoveReplica(
                        group.seen.group(), group.seen.replicaSet().version(), move));
    }

    private void engage(ReplicaMove move) {
        engaged.add(move.from());
        engaged.add(move.to());
        if (move.reason() != Reason.REBALANCE) {
            busy.add(move.to());
        }
    }
}
