package io.mirach.ops.chaos.fault;

import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.AdminClient;
import io.mirach.admin.PgView;
import io.mirach.model.NodeDuty;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import java.util.List;

/**
 * A node that has lost its data dir comes back with an empty one, as an administrator brings it
 * back: {@code mirach node add --replace}. Stateless.
 */
final class Replacement {
    private Replacement() {}

    /**
     * Empties the data dirs of nodes that do not run, starts them, and has each replace what it
     * was. Returns when every replica that they had is rebuilt and votes.
     */
    static void of(Cluster cluster, List<ClusterNode> nodes) throws InterruptedException {
        nodes.forEach(ClusterNode::emptyDataDirs);
        nodes.forEach(ClusterNode::start);
        for (ClusterNode node : nodes) {
            add(cluster, node);
        }
        for (ClusterNode node : nodes) {
            cluster.await(
                    "the replicas of " + node.name() + " to be rebuilt",
                    () -> isInService(cluster, node) && isWhole(cluster.admin().placementGroups()));
        }
    }

    private static void add(Cluster cluster, ClusterNode node) throws InterruptedException {
        cluster.awaitAnswer(node);
        String address = cluster.network().httpAddress(node.number());
        AdminClient itself = cluster.adminOf(node);
        // Refused until the cluster has noticed that the node as it was is gone.
        cluster.await(
                node.name() + " to be let in with its empty data dir",
                () -> {
                    boolean isIn = itself.node().initialised();
                    if (!isIn) {
                        cluster.admin().addNode(new AddNodeRequest(address, true));
                    }
                    return isIn;
                });
    }

    private static boolean isInService(Cluster cluster, ClusterNode node) {
        return cluster.admin().nodes().stream()
                .filter(each -> each.name().equals(node.name()))
                .anyMatch(each -> each.duty() == NodeDuty.State.IN_SERVICE);
    }

    static boolean isWhole(List<PgView> groups) {
        return groups.stream()
                .allMatch(
                        group ->
                                group.state() == PgView.Condition.HEALTHY
                                        && group.move().isEmpty()
                                        && group.members().stream()
                                                .noneMatch(PgView.Member::incoming));
    }
}
