package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.ReplicaMove.Reason;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which replicas move, and where to: away from nodes and disks that are being emptied, stay
 * away or are lost, and, when all is well, to where they are better spread. One move of a group at
 * a time, and one to a disk, whose copies would only wait for one another. Pure.
 */
final class MovePlan {
    private final ClusterImage image;
    private final ClusterSight sight;
    private final List<GroupInSight> groups;
    private final Load load;
    // The receivers of moves, but for those of rebalancing, which give way.
    private final Set<String> busy = new HashSet<>();

    private MovePlan(ClusterImage image, ClusterSight sight) {
        this.image = image;
        this.sight = sight;
        this.groups = GroupInSight.all(image, sight);
        this.load = new Load(image, sight, groups);
        image.replicaSets()
                .flatMap(set -> set.move().stream())
                .filter(move -> move.reason() != Reason.REBALANCE)
                .forEach(move -> busy.add(receiver(move.to())));
    }

    static List<Step> steps(ClusterImage image, ClusterSight sight) {
        return new MovePlan(image, sight).steps();
    }

    static Map<UUID, String> stuck(ClusterImage image, ClusterSight sight) {
        MovePlan plan = new MovePlan(image, sight);
        Map<UUID, String> stuck = new HashMap<>();
        for (Leaving each : plan.leaving()) {
            plan.obstacle(each.group(), each.replica())
                    .ifPresent(why -> stuck.put(each.replica().dataDir(), why));
        }
        return stuck;
    }

    private List<Step> steps() {
        List<Step> steps = new ArrayList<>();
        Set<GroupStep.Group> moving = new HashSet<>();
        for (Leaving each : leaving()) {
            if (!moving.contains(each.group().group())) {
                move(each.group(), each.replica(), each.reason())
                        .ifPresent(
                                step -> {
                                    steps.add(step);
                                    moving.add(each.group().group());
                                });
            }
        }
        for (GroupInSight group : groups) {
            group.replicaSet()
                    .move()
                    .filter(move -> isPointless(group, move) || givesWay(group, move))
                    .flatMap(move -> cancel(group, move))
                    .ifPresent(steps::add);
        }
        if (steps.isEmpty() && isCalm()) {
            rebalancing().ifPresent(steps::add);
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
                || isOverfull(group, move.to())
                || (mayStay && (cameBack || move.reason() == Reason.DRAIN));
    }

    /** To a repair that needs its group, or its receiver. */
    private boolean givesWay(GroupInSight group, ReplicaMove move) {
        if (move.reason() == Reason.REBALANCE && reasonToLeave(move.from()).isEmpty()) {
            return lacksAnother(group, move.from()) || busy.contains(receiver(move.to()));
        }
        return move.from().node().equals(move.to().node())
                && wouldWaitWithinNode(group, move.from());
    }

    /** See {@link WithinNode}: it would wait for a repair, which waits for the group's one move. */
    private boolean wouldWaitWithinNode(GroupInSight group, Replica from) {
        return sight.rooms().containsKey(from.dataDir()) && lacksAnother(group, from);
    }

    private boolean lacksAnother(GroupInSight group, Replica one) {
        return group.replicaSet().replicas().stream()
                .filter(other -> !other.equals(one))
                .flatMap(other -> reasonToLeave(group, other).stream())
                .anyMatch(reason -> reason != Reason.DRAIN);
    }

    private boolean isOverfull(GroupInSight group, Replica replica) {
        ClusterSight.Room room = sight.rooms().get(replica.dataDir());
        return group.group().placementGroup().isPresent() && room != null && room.isOverfull();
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

    private record Leaving(GroupInSight group, Replica replica, Reason reason, long copies) {}

    /** Repairs before drains, and the groups with the fewest copies first. */
    private List<Leaving> leaving() {
        List<Leaving> all = new ArrayList<>();
        for (GroupInSight group : groups) {
            if (group.replicaSet().move().isPresent() || group.known().isEmpty()) {
                continue;
            }
            for (Replica replica : group.replicaSet().replicas()) {
                reasonToLeave(group, replica)
                        .ifPresent(
                                reason ->
                                        all.add(
                                                new Leaving(
                                                        group, replica, reason, copies(group))));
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

    /** A member also leaves if it is being rebuilt on a disk that has no space for it. */
    private Optional<Reason> reasonToLeave(GroupInSight group, Replica member) {
        UUID dir = member.dataDir();
        boolean cannotBeRebuilt =
                isOverfull(group, member)
                        && group.known()
                                .filter(
                                        view ->
                                                view.members().learners().contains(dir)
                                                        && !view.isCurrent(dir))
                                .isPresent();
        return cannotBeRebuilt ? Optional.of(Reason.GONE) : reasonToLeave(member);
    }

    private Optional<Reason> reasonToLeave(Replica replica) {
        StorageNode node = image.nodes().get(replica.node());
        boolean exists = node != null && node.dataDir(replica.dataDir()).isPresent();
        if (!exists) {
            return Optional.of(Reason.GONE);
        }
        if (sight.disks().lost().contains(replica.dataDir())
                || (sight.away().contains(replica.node()) && isLocal())) {
            return Optional.of(Reason.AWAY);
        }
        return node.duty().state() == NodeDuty.State.DRAINING
                        || node.duty().drains(replica.dataDir())
                ? Optional.of(Reason.DRAIN)
                : Optional.empty();
    }

    /**
     * When many nodes are away it is the network or the power: copying everything to the few that
     * are left would help nobody.
     */
    private boolean isLocal() {
        return sight.away().size() <= Math.max(1, image.nodes().size() / 4);
    }

    private Optional<Step> move(GroupInSight group, Replica from, Reason reason) {
        return target(group, from).map(to -> begin(group, new ReplicaMove(from, to, reason)));
    }

    private Step begin(GroupInSight group, ReplicaMove move) {
        busy.add(receiver(move.to()));
        load.add(group, move);
        return new GroupStep.MoveReplica(group.group(), group.replicaSet().version(), move);
    }

    /** What takes one copy at a time. */
    private String receiver(Replica to) {
        return sight.disks().movesWithinNodes() ? to.dataDir().toString() : to.node();
    }

    private Optional<Replica> target(GroupInSight group, Replica from) {
        List<StorageNode> others = othersOf(group, from);
        return candidates(group, from)
                .sorted(
                        Comparator.<StorageNode>comparingInt(
                                        n -> FailureDomains.conflicts(n, others))
                                .thenComparingDouble(
                                        n -> load.fill(n, n.name().equals(from.node()) ? -1 : 0))
                                .thenComparing(StorageNode::name))
                .flatMap(node -> placeOn(node, group, from).stream())
                .findFirst();
    }

    /** The emptiest of a node's data dirs that can take over a replica now. */
    private Optional<Replica> placeOn(StorageNode node, GroupInSight group, Replica from) {
        if (!load.hasMemory(node, group, from)) {
            return Optional.empty();
        }
        return load.placesWithSpace(node, group)
                .filter(to -> !to.equals(from) && !busy.contains(receiver(to)))
                .min(Comparator.comparingInt(load::replicasAt).thenComparing(Replica::dataDir));
    }

    /** Why a replica finds no place, even once its turn has come. */
    private Optional<String> obstacle(GroupInSight group, Replica from) {
        Predicate<Replica> another = to -> !to.equals(from);
        List<StorageNode> nodes =
                candidates(group, from)
                        .filter(node -> load.places(node).stream().anyMatch(another))
                        .toList();
        if (nodes.isEmpty()) {
            return Optional.of("no other disk in service may take them");
        }
        List<StorageNode> withSpace =
                nodes.stream()
                        .filter(node -> load.placesWithSpace(node, group).anyMatch(another))
                        .toList();
        if (withSpace.isEmpty()) {
            return Optional.of("no disk that may take them would stay below 85 %");
        }
        return withSpace.stream().anyMatch(node -> load.hasMemory(node, group, from))
                ? Optional.empty()
                : Optional.of("the nodes hold as many replicas as their memory allows");
    }

    /** The nodes that may hold a replica in its place. */
    private Stream<StorageNode> candidates(GroupInSight group, Replica from) {
        return candidates(group, from, image.nodes().values());
    }

    private Stream<StorageNode> candidates(
            GroupInSight group, Replica from, Collection<StorageNode> among) {
        Set<String> taken = new HashSet<>();
        othersOf(group, from).forEach(node -> taken.add(node.name()));
        boolean within = sight.disks().movesWithinNodes() && !wouldWaitWithinNode(group, from);
        return among.stream()
                .filter(node -> node.duty().takesReplicas(sight.nowMs()))
                .filter(node -> sight.up().contains(node.name()))
                .filter(node -> !taken.contains(node.name()))
                .filter(node -> within || node.dataDir(from.dataDir()).isEmpty());
    }

    private List<StorageNode> othersOf(GroupInSight group, Replica from) {
        return group.replicaSet().replicas().stream()
                .filter(replica -> !replica.equals(from))
                .map(replica -> image.nodes().get(replica.node()))
                .filter(node -> node != null)
                .toList();
    }

    // ---- For a better spread ----

    /** Nothing else is on, nobody is missing. */
    private boolean isCalm() {
        return groups.stream().allMatch(GroupInSight::isWhole)
                && image.nodes().keySet().stream().allMatch(sight.up()::contains);
    }

    private Optional<Step> rebalancing() {
        return spreading().or(this::levelling).or(this::levellingDisks);
    }

    /** To fewer shared failure domains. */
    private Optional<Step> spreading() {
        record Gain(int gain, GroupInSight group, Replica from) {}
        List<Gain> gains = new ArrayList<>();
        Collection<StorageNode> onePerRack =
                image.nodes().values().stream()
                        .collect(
                                Collectors.toMap(
                                        node -> List.of(node.zone(), node.rack()),
                                        node -> node,
                                        (one, other) -> one))
                        .values();
        for (GroupInSight group : groups) {
            for (Replica from : group.replicaSet().replicas()) {
                List<StorageNode> others = othersOf(group, from);
                int now = FailureDomains.conflicts(image.nodes().get(from.node()), others);
                if (now == 0
                        || onePerRack.stream()
                                .allMatch(node -> FailureDomains.conflicts(node, others) >= now)) {
                    continue;
                }
                candidates(group, from)
                        .filter(node -> placeOn(node, group, from).isPresent())
                        .mapToInt(node -> now - FailureDomains.conflicts(node, others))
                        .max()
                        .ifPresent(gain -> gains.add(new Gain(gain, group, from)));
            }
        }
        return gains.stream()
                .filter(each -> each.gain() > 0)
                .max(Comparator.comparingInt(Gain::gain))
                .flatMap(best -> move(best.group(), best.from(), Reason.REBALANCE));
    }

    /** From the fullest node to the emptiest, if the two are closer to one another then. */
    private Optional<Step> levelling() {
        List<StorageNode> byFill =
                image.nodes().values().stream()
                        .filter(node -> node.duty().takesReplicas(sight.nowMs()))
                        .sorted(
                                Comparator.<StorageNode>comparingDouble(load::fill)
                                        .thenComparing(StorageNode::name))
                        .toList();
        Map<String, List<GroupInSight>> byNode = new HashMap<>();
        for (GroupInSight group : groups) {
            for (Replica replica : group.replicaSet().replicas()) {
                byNode.computeIfAbsent(replica.node(), node -> new ArrayList<>()).add(group);
            }
        }
        for (StorageNode emptiest : byFill) {
            for (int i = byFill.size() - 1; i >= 0; i--) {
                StorageNode fullest = byFill.get(i);
                if (load.fill(fullest, -1) < load.fill(emptiest, 1)) {
                    break;
                }
                Optional<Step> step =
                        level(fullest, emptiest, byNode.getOrDefault(fullest.name(), List.of()));
                if (step.isPresent()) {
                    return step;
                }
            }
        }
        return Optional.empty();
    }

    private Optional<Step> level(
            StorageNode fullest, StorageNode emptiest, List<GroupInSight> onFullest) {
        for (GroupInSight group : onFullest) {
            if (group.group().placementGroup().isEmpty()) {
                continue;
            }
            for (Replica from : group.replicaSet().replicas()) {
                List<StorageNode> others = othersOf(group, from);
                boolean fits =
                        from.node().equals(fullest.name())
                                && candidates(group, from, List.of(emptiest)).findAny().isPresent()
                                && FailureDomains.conflicts(emptiest, others)
                                        <= FailureDomains.conflicts(fullest, others);
                Optional<Replica> to = fits ? placeOn(emptiest, group, from) : Optional.empty();
                if (to.isPresent()) {
                    return Optional.of(
                            begin(group, new ReplicaMove(from, to.get(), Reason.REBALANCE)));
                }
            }
        }
        return Optional.empty();
    }

    /** Within a node, from its fullest disk to one that has at least two replicas less. */
    private Optional<Step> levellingDisks() {
        record Gain(int gain, GroupInSight group, ReplicaMove move) {}
        Map<String, Integer> fewest = new HashMap<>();
        for (StorageNode node : image.nodes().values()) {
            if (sight.disks().movesWithinNodes() && node.duty().takesReplicas(sight.nowMs())) {
                load.places(node)
                        .forEach(
                                place ->
                                        fewest.merge(
                                                node.name(), load.replicasAt(place), Math::min));
            }
        }
        List<Gain> gains = new ArrayList<>();
        for (GroupInSight group : groups) {
            for (Replica from : group.replicaSet().replicas()) {
                int here = load.replicasAt(from);
                if (group.group().placementGroup().isPresent()
                        && here - fewest.getOrDefault(from.node(), here) >= 2) {
                    placeOn(image.nodes().get(from.node()), group, from)
                            .map(to -> new ReplicaMove(from, to, Reason.REBALANCE))
                            .map(move -> new Gain(here - load.replicasAt(move.to()), group, move))
                            .ifPresent(gains::add);
                }
            }
        }
        return gains.stream()
                .filter(each -> each.gain() >= 2)
                .max(Comparator.comparingInt(Gain::gain))
                .map(best -> begin(best.group(), best.move()));
    }
}
