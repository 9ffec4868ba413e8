package io.mirach.server.placement;

import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.server.placement.Load.Dir;
import io.mirach.server.placement.Load.Weighed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One replica that might leave its data dir, and where it could go. Confined to one plan. */
final class Departure {
    private static final int UNKNOWN = -1;

    final Weighed group;
    final Replica from;

    private final Load load;
    private final boolean mustLeave;
    private final List<StorageNode> others = new ArrayList<>();
    // By host; made when it is needed.
    private int[] costs = {};

    Departure(Load load, Weighed group, Replica from) {
        this(load, group, from, false);
    }

    /** For a repair or a drain. */
    static Departure forced(Load load, Weighed group, Replica from) {
        return new Departure(load, group, from, true);
    }

    private Departure(Load load, Weighed group, Replica from, boolean mustLeave) {
        this.mustLeave = mustLeave;
        this.load = load;
        this.group = group;
        this.from = from;
        for (Replica other : group.replicas) {
            StorageNode node = load.image.nodes().get(other.node());
            if (node != null && !other.equals(from)) {
                others.add(node);
            }
        }
    }

    /** Of its present place; see {@link FailureDomains#cost}. */
    int cost() {
        return isOnOtherClass()
                ? FailureDomains.FORBIDDEN
                : costInRackOf(load.image.nodes().get(from.node()));
    }

    /** Which rule of its pool the present place breaks, if any. */
    Optional<String> misplacement() {
        if (cost() < FailureDomains.FORBIDDEN) {
            return Optional.empty();
        }
        Pool pool = group.seen.pool();
        if (isOnOtherClass()) {
            return Optional.of("lie on disks that are not of class " + pool.deviceClass());
        }
        String domain = pool.domain().name().toLowerCase(Locale.ROOT);
        return Optional.of(
                FailureDomains.names(pool.domain(), load.image.nodes().get(from.node()))
                        ? "would not leave a quorum if their " + domain + " were lost"
                        : "are on nodes that name no " + domain);
    }

    private boolean isOnOtherClass() {
        ClusterSight.Room room = load.sight.rooms().get(from.dataDir());
        return !group.seen.isMeta()
                && room != null
                && !room.deviceClass().equals(group.seen.pool().deviceClass());
    }

    boolean costsLessInAny(int cost, Collection<StorageNode> racks) {
        for (StorageNode node : racks) {
            if (costInRackOf(node) < cost) {
                return true;
            }
        }
        return false;
    }

    private int costInRackOf(StorageNode node) {
        return group.seen.isMeta()
                ? FailureDomains.metaCost(
                        load.metaRules.required(), group.replicas.size(), node, others)
                : FailureDomains.cost(group.seen.pool(), node, others);
    }

    int costAt(Dir to) {
        if (costs.length == 0) {
            costs = new int[load.hostCount()];
            Arrays.fill(costs, UNKNOWN);
        }
        int host = to.host.index;
        if (costs[host] == UNKNOWN) {
            costs[host] =
                    isTaken(to.host.node) ? FailureDomains.FORBIDDEN : costInRackOf(to.host.node);
        }
        return costs[host];
    }

    private boolean isTaken(StorageNode node) {
        for (StorageNode other : others) {
            if (other.name().equals(node.name())) {
                return true;
            }
        }
        return false;
    }

    boolean fits(Dir to) {
        return load.hasSpace(to, group, mustLeave) && load.hasMemory(to.host, group, from);
    }

    /** Where its pool allows it, whether it fits or not. */
    Stream<Dir> allowed() {
        return load.dirsFor(group).stream()
                .filter(to -> costAt(to) < FailureDomains.FORBIDDEN && !to.place.equals(from));
    }

    /** The place that shares least with the other replicas, then the one that ends emptiest. */
    Optional<Dir> best(Predicate<Dir> among) {
        return allowed()
                .filter(among)
                .filter(this::fits)
                .min(
                        Comparator.comparingInt(this::costAt)
                                .thenComparingDouble(
                                        to ->
                                                ((group.isHeavy() ? to.heavyWeight : to.weight)
                                                                + group.weight)
                                                        / to.capacity()));
    }

    /** Why it finds no place, even once its turn has come. */
    Optional<String> obstacle(Predicate<Dir> among) {
        List<Dir> places = allowed().filter(among).toList();
        if (places.isEmpty()) {
            Pool pool = group.seen.pool();
            if (pool.domain() != Pool.Domain.NODE
                    && load.dirsFor(group).stream()
                            .anyMatch(to -> !isTaken(to.host.node) && !to.place.equals(from))) {
                return Optional.of(
                        "pool %s must survive the loss of a %s, which rules out the other disks"
                                .formatted(
                                        pool.name(),
                                        pool.domain().name().toLowerCase(Locale.ROOT)));
            }
            return Optional.of(
                    "no other disk "
                            + (pool.deviceClass().equals(Pool.DEFAULT_CLASS)
                                    ? ""
                                    : "of class " + pool.deviceClass() + " ")
                            + "in service may take them");
        }
        if (places.stream().noneMatch(to -> load.hasSpace(to, group, mustLeave))) {
            return Optional.of("no disk that may take them would stay below 85 %");
        }
        return places.stream().anyMatch(this::fits)
                ? Optional.empty()
                : Optional.of("the nodes hold as many replicas as their memory allows");
    }
}
