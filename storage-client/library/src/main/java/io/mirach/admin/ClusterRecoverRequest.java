package io.mirach.admin;

/**
 * The order to recover the meta group from the replica of the node that gets it.
 *
 * @param acceptDataLoss must be true
 */
public record ClusterRecoverRequest(boolean acceptDataLoss) {
    public ClusterRecoverRequest {
        if (!acceptDataLoss) {
            throw new IllegalArgumentException(
                    "this loses the configuration changes that only the lost members had: accept that explicitly");
        }
    }
}
