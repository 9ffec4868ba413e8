package io.mirach.admin.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.tls.RecoveryKey;
import java.util.Optional;

/**
 * Begins a closed cluster at the node that is asked.
 *
 * @param nodes how many form it, this one included
 * @param placementGroups 0 lets the cluster choose
 * @param recoveryKey the public half of one, in PEM, if all disks must be encrypted
 */
public record FoundRequest(
        int nodes,
        int placementGroups,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> recoveryKey) {
    public static final int MIN_NODES = 3;
    private static final int MAX_NODES = 100;

    public FoundRequest {
        if (nodes < MIN_NODES || nodes > MAX_NODES) {
            throw new IllegalArgumentException(
                    "nodes: from " + MIN_NODES + " to " + MAX_NODES + "; more can join later");
        }
        if (placementGroups < 0) {
            throw new IllegalArgumentException("placementGroups must not be negative");
        }
        recoveryKey = recoveryKey.map(text -> RecoveryKey.parse(text).pem());
    }
}
