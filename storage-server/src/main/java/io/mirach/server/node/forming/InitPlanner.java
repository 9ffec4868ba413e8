package io.mirach.server.node.forming;

import static java.util.Objects.requireNonNull;

import io.mirach.admin.DataDirView;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeView;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.node.config.NodeCapacity;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.ReplicaPlacement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Draws the ids of a new cluster and chooses its groups' members. */
final class InitPlanner {
    private InitPlanner() {}

    /**
     * @param views of all nodes, by the address that they were asked at
     * @param self the node that forms the cluster; a member of the meta group
     * @param placementGroups 0 for the default
     * @param ids draws ids
     */
    static InitPlan plan(
            Map<String, NodeView> views,
            String self,
            int placementGroups,
            UUID clusterId,
            Supplier<UUID> ids) {
        Map<String, StorageNode> nodes = new LinkedHashMap<>();
        views.values().forEach(view -> nodes.put(view.name(), view.asNode(ids)));
        List<StorageNode> metaNodes = ReplicaPlacement.metaMembers(nodes.values(), self);
        List<NodeInitRequest.MetaMember> metaMembers =
                metaNodes.stream().map(InitPlanner::metaMember).toList();
        views.values().forEach(InitPlanner::requireRecent);
        int level =
                views.values().stream().mapToInt(view -> view.level().orElse(0)).min().orElse(0);

        UUID metaGroupId = ids.get();
        List<InitPlan.PlannedNode> planned = new ArrayList<>();
        views.forEach(
                (address, view) ->
                        planned.add(
                                new InitPlan.PlannedNode(
                                        address,
                                        view.name(),
                                        new NodeInitRequest(
                                                clusterId,
                                                metaGroupId,
                                                requireNonNull(nodes.get(view.name()))
                                                        .dataDirs()
                                                        .stream()
                                                        .map(DataDir::id)
                                                        .toList(),
                                                metaMembers,
                                                level),
                                        false)));
        Pool pool =
                Pool.first(
                        firstClass(views.values()),
                        Optional.of(placementGroups).filter(count -> count > 0));
        List<NodeCommand.NewGroup> groups =
                place(views.values(), nodes, pool).stream()
                        .map(
                                choice ->
                                        new NodeCommand.NewGroup(
                                                ids.get(),
                                                choice.replicas(),
                                                choice.preferredLeader()))
                        .toList();
        NodeCapacity.requireFit(groups, views.values());
        ReplicaSet metaReplicas =
                new ReplicaSet(
                        1,
                        metaMembers.stream().map(m -> new Replica(m.node(), m.dataDir())).toList(),
                        Optional.empty());
        return new InitPlan(
                InitPlan.FORMAT,
                planned,
                new NodeCommand.FormCluster(
                        clusterId,
                        metaGroupId,
                        metaReplicas,
                        List.copyOf(nodes.values()),
                        groups,
                        Optional.of(pool)));
    }

    private static void requireRecent(NodeView view) {
        if (view.level().orElse(0) < ClusterLevel.OLDEST_SERVING) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "node '" + view.name() + "' runs a release before 0.6.0")
                    .withRemedy("install this release on all nodes");
        }
    }

    /**
     * That of disks without a class if three nodes have such, else the one that most nodes have.
     */
    private static String firstClass(Collection<NodeView> views) {
        Map<String, Long> nodes =
                views.stream()
                        .flatMap(
                                view ->
                                        view.dataDirs().stream()
                                                .map(DataDirView::deviceClass)
                                                .distinct())
                        .collect(
                                Collectors.groupingBy(
                                        name -> name, TreeMap::new, Collectors.counting()));
        return nodes.getOrDefault(Pool.DEFAULT_CLASS, 0L) >= Pool.DEFAULT_REPLICAS
                ? Pool.DEFAULT_CLASS
                : Collections.max(nodes.keySet(), Comparator.comparing(nodes::get));
    }

    /**
     * A number that was asked for is placed whatever the memory, so that a refusal can name the
     * node.
     */
    private static List<ReplicaPlacement.Choice> place(
            Collection<NodeView> views, Map<String, StorageNode> nodes, Pool pool) {
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>();
        Map<String, Integer> maxReplicas = new HashMap<>();
        for (NodeView view : views) {
            if (pool.fixedGroups().isEmpty()) {
                maxReplicas.put(view.name(), view.maxReplicas().orElseThrow());
            }
            for (int i = 0; i < view.dataDirs().size(); i++) {
                DataDirView dir = view.dataDirs().get(i);
                long bytes = Math.max(1, dir.capacityBytes());
                rooms.put(
                        requireNonNull(nodes.get(view.name())).dataDirs().get(i).id(),
                        new ClusterSight.Room(
                                0, bytes, bytes, false, dir.path(), dir.deviceClass()));
            }
        }
        return ReplicaPlacement.first(nodes.values(), rooms, maxReplicas, pool);
    }

    private static NodeInitRequest.MetaMember metaMember(StorageNode node) {
        DataDir first = node.dataDirs().get(0);
        return new NodeInitRequest.MetaMember(
                node.name(), first.id(), first.raftAddress(), node.nativeAddress());
    }
}
