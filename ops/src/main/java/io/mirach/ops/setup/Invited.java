package io.mirach.ops.setup;

import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.KnownNode;
import io.mirach.model.trust.Sha256;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.ops.disk.DiskPreparation;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Keyring;
import io.mirach.tls.RecoveryKey;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The cluster's answer to an unused token for a node, and which machine may use that token. */
record Invited(JoinCheckView view) {
    /** Empty if the node may choose its own. */
    Optional<String> name() {
        return Optional.of(view.grant().name()).filter(name -> !name.isEmpty());
    }

    /** Present if the cluster takes only encrypted disks. */
    Optional<DiskPreparation.KeySource> recoveryKey() {
        return view.recoveryKey().map(RecoveryKey::parse).map(key -> () -> key);
    }

    /** The node that the token replaces. */
    Optional<KnownNode> member() {
        return view.node().filter(node -> !node.dataDirs().isEmpty());
    }

    /** Whether it replaces a node of that cluster, and that node is not running. */
    boolean replacesStoppedNodeOf(UUID clusterId) {
        return view.clusterId().equals(Optional.of(clusterId))
                && member().filter(node -> node.liveKey().isEmpty()).isPresent();
    }

    /**
     * Fails unless a machine may join with these disks.
     *
     * @param kept all its disks that have data
     * @param added those of them that its configuration does not list yet
     * @param blank whether it has a blank disk too
     */
    void requireFit(Keyring keyring, List<DiskOwner> kept, List<DiskOwner> added, boolean blank) {
        for (DiskOwner disk : kept) {
            if (!view.clusterId().orElseThrow().equals(disk.clusterId())) {
                throw new MirachException(
                                ErrorCode.WRONG_CLUSTER,
                                disk.described()
                                        + ", and the token is for cluster "
                                        + view.clusterId().orElseThrow())
                        .withRemedy(
                                "get a token from the disk's cluster. To reuse the device, run 'mirach reset node' if this machine uses it, and then 'mirach join' with --wipe");
            }
            if (!name().orElse(disk.node()).equals(disk.node())) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                disk.described()
                                        + ", and the token is for node "
                                        + name().orElseThrow())
                        .withRemedy(
                                "to bring that node back here, get a token from 'mirach node invite "
                                        + disk.node()
                                        + " --replace'");
            }
        }
        if (view.node().isPresent()) {
            KnownNode node = view.node().get();
            node.requireFit(
                    keyring.key().map(key -> Sha256.ofKey(key.getPublic())),
                    kept.stream().map(DiskOwner::dirId).toList(),
                    blank);
            for (DiskOwner disk : added) {
                if (!node.dataDirs().contains(disk.dirId())) {
                    throw node.outdated(disk.disk().toString());
                }
            }
        }
    }
}
