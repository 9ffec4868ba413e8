package io.mirach.admin.access;

import io.mirach.model.trust.Grant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What a machine needs to write its configuration before it joins.
 *
 * @param grant what the token grants; its name is empty if a node may choose its own
 * @param endpoints the HTTP addresses of the nodes
 * @param node for a node's token, once the cluster has formed
 * @param recoveryKey the public half of the cluster's, in PEM, if new disks must be encrypted
 */
public record JoinCheckView(
        Grant grant,
        List<String> endpoints,
        Optional<UUID> clusterId,
        Optional<KnownNode> node,
        Optional<String> recoveryKey) {
    public JoinCheckView {
        endpoints = List.copyOf(endpoints);
    }
}
