package io.mirach.server.placement;

import io.mirach.model.Replica;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Spreads the preferred leaders: half by live bytes and half by number, and those of empty groups
 * by number alone. Each replica that should be able to lead gives its node an equal part of the
 * group as its share. Pure.
 */
final class LeaderShares {
    // Of a node's share.
    private static final double TOLERANCE = 0.1;
    // Of the square of what is shifted, so that ties do not flap.
    private static final double LEAST_GAIN = 0.1;
    // So long all wait for a new leader's count, without which the shares would be wrong.
    private static final long COUNTED_WITHIN_MS = 600_000;

    private static final class Node {
        double share;
        // What it leads beyond that.
        double excess;
        final List<Shift> shifts = new ArrayList<>();

        boolean isOver() {
            return excess > TOLERANCE * share;
        }

        boolean isUnder() {
            return -excess > TOLERANCE * share;
        }

        /** By how much the square of its excess falls if it leads so much more. */
        double gain(double more) {
            return -more * (2 * excess + more);
        }
    }

    /** A group that another node could lead. */
    private record Shift(GroupInSight group, double weight, Replica place, Node to) {
        Step step() {
            return new GroupStep.PreferLeader(
                    group.group().placementGroup().orElseThrow(), place.dataDir());
        }
    }

    private final Load load;
    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private final List<Shift> overdue = new ArrayList<>();
    private List<Shift> best = List.of();
    private double bestGain;

    private LeaderShares(Load load) {
        this.load = load;
    }

    /** The next change, which may take two groups. */
    static List<Step> steps(Load load) {
        LeaderShares byBytes = new LeaderShares(load);
        LeaderShares byNumber = new LeaderShares(load);
        // A group with few bytes may be as busy as any, such as a stripe of a wide volume.
        double meanBytes =
                load.groups.stream()
                        .mapToLong(group -> group.bytes)
                        .filter(bytes -> bytes >= Load.EMPTY_BYTES)
                        .average()
                        .orElse(0);
        for (Load.Weighed group : load.groups) {
            if (!group.counted
                    && group.seen
                            .leader()
                            .filter(view -> view.stableMs() < COUNTED_WITHIN_MS)
                            .isPresent()) {
                return List.of();
            }
            if (group.seen.isMeta() || !group.counted) {
                continue;
            }
            if (group.bytes >= Load.EMPTY_BYTES) {
                byBytes.add(group.seen, (double) group.bytes + meanBytes);
            } else {
                byNumber.add(group.seen, 1);
            }
        }
        List<Shift> shifts = byBytes.next();
        return (shifts.isEmpty() ? byNumber.next() : shifts).stream().map(Shift::step).toList();
    }

    private void add(GroupInSight group, double weight) {
        List<Replica> all = group.replicaSet().replicas();
        List<Replica> inZone =
                all.stream()
                        .filter(
                                replica ->
                                        FailureDomains.mayLead(
                                                group.pool(),
                                                load.image.nodes().get(replica.node())))
                        .toList();
        List<Replica> able = inZone.isEmpty() ? all : inZone;
        UUID preferred =
                load.image
                        .placementGroups()
                        .get(group.group().placementGroup().orElseThrow())
                        .preferredLeader();
        List<Shift> shifts = overdue;
        for (Replica replica : able) {
            Node node = nodes.computeIfAbsent(replica.node(), name -> new Node());
            node.share += weight / able.size();
            node.excess -= weight / able.size();
            if (replica.dataDir().equals(preferred)) {
                node.excess += weight;
                shifts = node.shifts;
            }
        }
        for (Replica replica : able) {
            if (group.isWhole()
                    && !replica.dataDir().equals(preferred)
                    && load.image
                            .nodes()
                            .get(replica.node())
                            .duty()
                            .takesReplicas(load.sight.nowMs())) {
                shifts.add(new Shift(group, weight, replica, nodes.get(replica.node())));
            }
        }
    }

    private List<Shift> next() {
        if (!overdue.isEmpty()) {
            return List.of(
                    Collections.min(
                            overdue, Comparator.comparingDouble(shift -> shift.to().excess)));
        }
        if (load.sight.disks().isFilling()) {
            return List.of();
        }
        for (Node from : nodes.values()) {
            for (Shift shift : from.shifts) {
                consider(from, shift, shift);
            }
        }
        // With few groups, the node that leads too much may share none with the one that leads too
        // little.
        if (best.isEmpty()) {
            Map<Node, List<Shift>> toUnder = new HashMap<>();
            nodes.values()
                    .forEach(
                            node ->
                                    toUnder.put(
                                            node,
                                            node.shifts.stream()
                                                    .filter(shift -> shift.to().isUnder())
                                                    .toList()));
            for (Node from : nodes.values()) {
                for (Shift first : from.shifts) {
                    for (Shift last : from.isOver() ? first.to().shifts : toUnder.get(first.to())) {
                        consider(from, first, last);
                    }
                }
            }
        }
        return best;
    }

    private void consider(Node from, Shift first, Shift last) {
        if (last.to() == from || !(from.isOver() || last.to().isUnder())) {
            return;
        }
        double most = Math.max(first.weight(), last.weight());
        double gain =
                from.gain(-first.weight())
                        + first.to().gain(first.weight() - last.weight())
                        + last.to().gain(last.weight())
                        - LEAST_GAIN * most * most;
        if (gain > bestGain) {
            bestGain = gain;
            best = first.to() == last.to() ? List.of(first) : List.of(last, first);
        }
    }
}
