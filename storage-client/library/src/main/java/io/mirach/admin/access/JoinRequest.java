package io.mirach.admin.access;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Redeems a code. The same request may be repeated.
 *
 * @param secret of the code
 * @param name of the node or gateway, as its configuration has it; empty for a user
 * @param credential a machine's public key in PEM, or the digest of the token that a user has drawn
 * @param hosts where a node is reached
 * @param clusterId that a node's data dirs belong to, if they belong to one
 */
public record JoinRequest(
        String secret,
        String name,
        String credential,
        List<String> hosts,
        Optional<UUID> clusterId) {
    public JoinRequest {
        if (secret == null || name == null || credential == null || hosts == null) {
            throw new IllegalArgumentException("secret, name, credential and hosts are needed");
        }
        hosts = List.copyOf(hosts);
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "JoinRequest[" + name + "]";
    }
}
