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
                    "orders that only the lost members had are lost by this: say that you accept it");
        }
    }
}
