package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.access.SecurityView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.server.admin.pool.PoolSpace;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.MetaRules;
import io.mirach.server.placement.Prospect;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Judges drains of nodes, replicas that find no place or lie wrongly, and pools. Pure. */
record PlacementHealth(
        ClusterImage image, ClusterSight sight, Prospect prospect, SecurityView.State security) {
    /** A cluster with keys accepts a new node only with a join token. */
    static String addNodeCommand(SecurityView.State security) {
        return security == SecurityView.State.OPEN
                ? "mirach node add HOST:PORT"
                : "mirach node invite NAME";
    }

    List<StatusView.Reason> reasons() {
        HealthReasons reasons = new HealthReasons();
        List<Prospect.Finding> stuck = new ArrayList<>(prospect.stuck());
        judgeMetaGroup(reasons);
        Map<String, Integer> replicas = image.replicasByNode();
        for (StorageNode node : new TreeMap<>(image.nodes()).values()) {
            if (node.duty().state() == NodeDuty.State.DRAINING) {
                Predicate<Prospect.Finding> here =
                        each -> each.replica().node().equals(node.name());
                judgeDrain(
                        reasons,
                        node.name(),
                        replicas.getOrDefault(node.name(), 0),
                        stuck.stream().filter(here).toList());
                stuck.removeIf(here);
            }
        }
        stuck.removeIf(each -> isToldWithItsDisk(each.replica()));
        byCause(stuck)
                .forEach(
                        (why, found) ->
                                reasons.add(
                                        Health.WARN,
                                        "REPAIR_STUCK",
                                        replicasOf(found) + " cannot be rebuilt: " + why,
                                        "bring their nodes back, or: " + addNodeCommand(security),
                                        items(found)));
        byCause(prospect.misplaced())
                .forEach(
                        (why, found) ->
                                reasons.add(
                                        Health.WARN,
                                        "REPLICA_MISPLACED",
                                        replicasOf(found) + " " + why,
                                        "mirach rebalance show; if nothing is to move, add disks that the pool may use",
                                        items(found)));
        for (Pool pool : new TreeMap<>(Layout.of(image).pools()).values()) {
            if (PoolSpace.groups(image, pool).isEmpty()) {
                reasons.add(
                        Health.WARN,
                        "POOL_WITHOUT_GROUPS",
                        "pool " + pool.name() + " has no placement group yet, and takes no volumes",
                        "if it stays so, add or start nodes with disks of class "
                                + pool.deviceClass());
            }
        }
        return reasons.sorted();
    }

    private void judgeMetaGroup(HealthReasons reasons) {
        List<String> unmet = MetaRules.unmet(image);
        if (!unmet.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "META_GROUP_AT_RISK",
                    String.join("; ", unmet)
                            + ", but the metadata group could lose its quorum then",
                    "mirach rebalance show; if nothing is to move, add nodes to the smaller zones or racks",
                    image.metaReplicas().replicas().stream()
                            .map(member -> "member on " + member.node())
                            .toList());
        }
    }

    /** By {@link DiskHealth}. */
    private boolean isToldWithItsDisk(Replica replica) {
        UUID dir = replica.dataDir();
        return (sight.up().contains(replica.node()) && sight.disks().out().contains(dir))
                || image.nodeOfDataDir(dir).filter(node -> node.duty().drains(dir)).isPresent();
    }

    private void judgeDrain(
            HealthReasons reasons, String node, int replicas, List<Prospect.Finding> stuck) {
        if (replicas == 0) {
            reasons.add(
                    Health.WARN,
                    "NODE_DRAINED",
                    "node " + node + " is drained, as requested",
                    "mirach node remove " + node);
        } else if (stuck.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "NODE_DRAINING",
                    "node " + node + " is being emptied: " + replicas + " replicas are left",
                    "mirach node drain " + node);
        } else {
            reasons.add(
                    Health.WARN,
                    "NODE_DRAINING",
                    "the drain of node "
                            + node
                            + " is stuck with "
                            + replicasOf(stuck)
                            + ": "
                            + String.join("; ", byCause(stuck).keySet()),
                    addNodeCommand(security) + ", or: mirach node drain " + node + " --cancel",
                    items(stuck));
        }
    }

    private static Map<String, List<Prospect.Finding>> byCause(List<Prospect.Finding> found) {
        return found.stream()
                .collect(
                        Collectors.groupingBy(
                                Prospect.Finding::why, TreeMap::new, Collectors.toList()));
    }

    private static String replicasOf(List<Prospect.Finding> found) {
        List<String> groups = new ArrayList<>();
        if (found.stream().anyMatch(each -> each.group().placementGroup().isEmpty())) {
            groups.add("the metadata group");
        }
        long count =
                found.stream()
                        .flatMap(each -> each.group().placementGroup().stream())
                        .distinct()
                        .count();
        if (count > 0) {
            groups.add(count + (count == 1 ? " placement group" : " placement groups"));
        }
        return "replicas of " + String.join(" and of ", groups);
    }

    private static List<String> items(List<Prospect.Finding> found) {
        return found.stream()
                .map(each -> each.group().name() + " on " + each.replica().node())
                .toList();
    }
}
