package io.mirach.admin;

import java.util.List;

/**
 * What is left of the meta group, as the node sees it that is to recover it.
 *
 * @param recovered whether that is done; then the order changes nothing
 * @param nodesLeft those that answer
 * @param replicas for people: a line for each replica, and for each node that does not answer
 * @param raisesLevel whether the recovery raises the cluster's level
 */
public record ClusterRecoveryView(
        String node,
        boolean recovered,
        List<String> nodesLeft,
        List<String> replicas,
        boolean raisesLevel) {
    /** The code of a {@link StatusView.Reason}: volumes wait for placement groups. */
    public static final String RECOVERING = "CLUSTER_RECOVERING";

    /** Likewise: volumes are served, and are to be checked. */
    public static final String RECOVERED = "CLUSTER_RECOVERED";

    /** Likewise: the trust may have gone back in time. */
    public static final String REVOCATIONS_IN_DOUBT = "REVOCATIONS_IN_DOUBT";

    /** Likewise: nodes have replicas that the map does not name. */
    public static final String REPLICAS_KEPT = "REPLICAS_KEPT";

    public ClusterRecoveryView {
        nodesLeft = List.copyOf(nodesLeft);
        replicas = List.copyOf(replicas);
    }
}
