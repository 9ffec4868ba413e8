package io.mirach.ops.chaos.fault;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.access.AccessClient;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import java.util.List;
import java.util.Optional;

/** Two meta group members lose all their disks: "Lost metadata quorum" in docs/recovery.md. */
final class RecoverCluster extends Recovery {
    @Override
    public String name() {
        return "cluster-recover";
    }

    @Override
    public String description() {
        return "two of the meta group's three nodes are lost; 'cluster recover', then 'pg recover'";
    }

    @Override
    public Optional<String> unavailable(Cluster cluster) {
        return cluster.nodes().size() > 4
                ? Optional.of("it needs a meta group of three, so --nodes 3 or 4")
                : Optional.empty();
    }

    @Override
    int group(Scene scene) {
        return 0;
    }

    @Override
    void regainMetaQuorum(Cluster cluster, Loss loss) throws InterruptedException {
        ClusterNode survivor = loss.survivor();
        if (!cluster.isClosed()) {
            // Only the admin socket takes the request.
            survivor.stop();
            survivor.addStateDir();
            survivor.start();
        }
        AdminClient root = survivor.adminSocket();
        cluster.await(
                survivor.name() + " to recover the meta group",
                () -> root.recoverCluster(new ClusterRecoverRequest(true)).recovered());
        if (cluster.isClosed()) {
            cluster.await(
                    "the credentials to be enabled",
                    () -> {
                        new AccessClient(root).confirm();
                        return true;
                    });
        }
    }

    @Override
    void bringBackNodes(Cluster cluster, Loss loss) throws InterruptedException {
        Replacement.of(cluster, List.of(loss.first(), loss.second()));
        if (!cluster.isClosed()) {
            loss.survivor().removeStateDir();
        }
    }
}
