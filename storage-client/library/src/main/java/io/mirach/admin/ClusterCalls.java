package io.mirach.admin;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Builds the calls that change the cluster, its nodes, disks, gateways and placement groups.
 * Nothing is sent.
 */
public final class ClusterCalls {
    private ClusterCalls() {}

    public static AdminCall initCluster(InitRequest request) {
        return AdminCall.post(Routes.CLUSTER_INIT, request);
    }

    /** The same for nodes that other machines can reach. Those then have full access. */
    public static AdminCall initClusterWithoutAuthentication(InitRequest request) {
        return AdminCall.post(Routes.CLUSTER_INIT + "?no-authentication=true", request);
    }

    /**
     * @param without nodes that are powered off; with any, the call only ends a migration
     */
    public static AdminCall upgrade(List<String> without) {
        AdminCall call = new AdminCall("POST", Routes.CLUSTER_UPGRADE, Optional.empty(), true);
        return without.isEmpty() ? call : call.with("without", String.join(",", without));
    }

    public static AdminCall addNode(AddNodeRequest request) {
        return AdminCall.post(Routes.NODES, request);
    }

    public static AdminCall setDuty(String node, NodeDutyRequest request) {
        return AdminCall.post(Routes.ofNode(Routes.NODE_DUTY, node), request);
    }

    public static AdminCall removeNode(String node) {
        return AdminCall.delete(Routes.ofNode(Routes.NODE_OF_CLUSTER, node));
    }

    public static AdminCall recover(int pg, RecoverRequest request) {
        return AdminCall.post(Routes.recovery(pg), request);
    }

    public static AdminCall discardReplaced(int pg) {
        return AdminCall.delete(Routes.recovery(pg));
    }

    public static AdminCall recoverCluster(ClusterRecoverRequest request) {
        return AdminCall.post(Routes.CLUSTER_RECOVERY, request);
    }

    public static AdminCall endClusterRecovery() {
        return AdminCall.delete(Routes.CLUSTER_RECOVERY);
    }

    public static AdminCall scrub(ScrubRequest request) {
        return AdminCall.post(Routes.PGS_SCRUB, request);
    }

    public static AdminCall removeGateway(String name, boolean force) {
        return AdminCall.delete(Routes.removal(name, force));
    }

    public static AdminCall addDisk(String node, AddDiskRequest request) {
        return AdminCall.post(Routes.ofNode(Routes.NODE_DISKS, node), request);
    }

    public static AdminCall setDiskDuty(String node, UUID disk, DiskDutyRequest request) {
        return AdminCall.post(Routes.ofDisk(Routes.DISK_DUTY, node, disk), request);
    }

    public static AdminCall removeDisk(String node, UUID disk) {
        return AdminCall.delete(Routes.ofDisk(Routes.DISK, node, disk));
    }

    public static AdminCall prepareDisk(AddDiskRequest request) {
        return AdminCall.post(Routes.NODE_PREPARE_DISK, request);
    }
}
