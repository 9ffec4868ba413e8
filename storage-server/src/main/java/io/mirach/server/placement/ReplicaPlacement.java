package io.mirach.server.placement;

import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.GroupTable;
import io.mirach.model.NodeTable;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.placement.Load.Dir;
import io.mirach.server.probation.Ranks;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses data dirs for new groups: in different zones where there are enough zones, else in
 * different racks, always on different nodes; on the dirs with the fewest replicas for their size.
 * The same cluster gives the same choice. Confined to one plan.
 */
public final class ReplicaPlacement {
    /** Where one placement group goes, and who should lead it. */
    public record Choice(List<Replica> replicas, UUID preferredLeader) {
        public Choice {
            replicas = List.copyOf(replicas);
        }
    }

    private final Load load;
    private final int[] addedToDir;
    private final Map<Dir, Integer> leadersOfDir = new HashMap<>();
    private final Map<Load.Host, Integer> addedToNode = new HashMap<>();
    private final Map<Load.Host, Integer> leadersOfNode = new HashMap<>();
    private final Map<List<Load.Host>, Integer> together = new HashMap<>();

    ReplicaPlacement(Load load) {
        this.load = load;
        this.addedToDir = new int[load.classes().stream().mapToInt(List::size).sum()];
    }

    /**
     * The groups of a new cluster; NOT_ENOUGH_NODES if there can be none.
     *
     * @param maxReplicas by node
     */
    public static List<Choice> first(
            Collection<StorageNode> nodes,
            Map<UUID, ClusterSight.Room> rooms,
            Map<String, Integer> maxReplicas,
            Pool pool) {
        Map<String, StorageNode> byName =
                nodes.stream().collect(Collectors.toMap(StorageNode::name, node -> node));
        UUID none = new UUID(0, 0);
        ClusterImage image =
                new ClusterImage(
                        0,
                        none,
                        none,
                        new ReplicaSet(0, List.of(), Optional.empty()),
                        NodeTable.of(byName),
                        GroupTable.of(Map.of()),
                        VolumeTable.EMPTY,
                        AccessTable.EMPTY,
                        Map.of(),
                        Map.of(),
                        Optional.empty());
        ClusterSight sight =
                new ClusterSight(
                        Map.of(),
                        Optional.empty(),
                        byName.keySet(),
                        Set.of(),
                        Set.of(),
                        List.of(),
                        rooms,
                        Ranks.ALL_SOUND,
                        new DiskSight(
                                Set.of(),
                                Set.of(),
                                maxReplicas,
                                Map.of(),
                                Map.of(),
                                Set.of(),
                                false),
                        0);
        Load load = new Load(image, sight, GroupInSight.every(image, sight));
        List<Choice> choices =
                new ReplicaPlacement(load)
                        .place(
                                pool,
                                pool.fixedGroups()
                                        .orElse(
                                                GrowthPlan.REPLICAS_PER_DIR
                                                        * load.dirsOf(pool).size()
                                                        / pool.replicas()));
        if (choices.isEmpty()) {
            throw new MirachException(
                    ErrorCode.NOT_ENOUGH_NODES,
                    "three replicas need three nodes with disks of one class, and there are "
                            + load.dirsOf(pool).stream().map(dir -> dir.host).distinct().count());
        }
        return choices;
    }

    /** The members of the first meta group, {@code first} among them. */
    public static List<StorageNode> metaMembers(Collection<StorageNode> nodes, String first) {
        return MetaRules.FIRST.completed(
                nodes.stream().filter(node -> node.name().equals(first)).toList(),
                nodes,
                MetaRules.FIRST.size(nodes, Set.of()));
    }

    /** So many, or as many as find a place. */
    List<Choice> place(Pool pool, int count) {
        return Stream.generate(() -> next(pool))
                .limit(count)
                .takeWhile(Optional::isPresent)
                .map(Optional::get)
                .toList();
    }

    private Optional<Choice> next(Pool pool) {
        List<Dir> chosen = new ArrayList<>();
        while (chosen.size() < pool.replicas()) {
            Optional<Dir> dir = nextDir(pool, chosen.stream().map(each -> each.host).toList());
            if (dir.isEmpty()) {
                return Optional.empty();
            }
            chosen.add(dir.get());
        }
        for (Dir dir : chosen) {
            addedToDir[dir.index]++;
            addedToNode.merge(dir.host, 1, Integer::sum);
            chosen.forEach(other -> together.merge(List.of(dir.host, other.host), 1, Integer::sum));
        }
        Dir leader =
                Collections.min(
                        chosen,
                        Comparator.<Dir, Boolean>comparing(
                                        dir -> !FailureDomains.mayLead(pool, dir.host.node))
                                .thenComparingInt(
                                        dir ->
                                                pool.replicas()
                                                                * leadersOfNode.getOrDefault(
                                                                        dir.host, 0)
                                                        - addedToNode.get(dir.host))
                                .thenComparingInt(dir -> leadersOfDir.getOrDefault(dir, 0))
                                .thenComparingInt(dir -> dir.index));
        leadersOfNode.merge(leader.host, 1, Integer::sum);
        leadersOfDir.merge(leader, 1, Integer::sum);
        return Optional.of(
                new Choice(chosen.stream().map(dir -> dir.place).toList(), leader.place.dataDir()));
    }

    /**
     * Of equal ones, on a node that shares few groups with the others: then many nodes feed a
     * repair.
     */
    private Optional<Dir> nextDir(Pool pool, List<Load.Host> chosen) {
        List<StorageNode> others = chosen.stream().map(host -> host.node).toList();
        Map<Load.Host, Dir> emptiest = new LinkedHashMap<>();
        for (Dir dir : load.dirsOf(pool)) {
            if (load.takesNewGroups(dir)) {
                emptiest.merge(
                        dir.host, dir, (one, other) -> fill(other) < fill(one) ? other : one);
            }
        }
        ToIntFunction<Dir> cost = dir -> FailureDomains.cost(pool, dir.host.node, others);
        return emptiest.values().stream()
                .filter(
                        dir ->
                                !chosen.contains(dir.host)
                                        && hasMemory(pool, dir.host)
                                        && cost.applyAsInt(dir) < FailureDomains.FORBIDDEN)
                .min(
                        Comparator.comparingInt(cost)
                                .thenComparingDouble(this::fill)
                                .thenComparingInt(
                                        dir ->
                                                dir.host.open
                                                        + addedToNode.getOrDefault(dir.host, 0))
                                .thenComparingInt(
                                        dir ->
                                                chosen.stream()
                                                        .mapToInt(
                                                                other ->
                                                                        together.getOrDefault(
                                                                                List.of(
                                                                                        dir.host,
                                                                                        other),
                                                                                0))
                                                        .sum()));
    }

    /** Unless a number of groups was asked for, a quarter stays free for repairs. */
    private boolean hasMemory(Pool pool, Load.Host host) {
        int spare = pool.fixedGroups().isPresent() ? 0 : host.maxReplicas / 4;
        return host.open + addedToNode.getOrDefault(host, 0) < host.maxReplicas - spare;
    }

    private double fill(Dir dir) {
        return (dir.groups.size() + addedToDir[dir.index] + 0.5) / dir.capacity();
    }
}
