package io.mirach.admin.access;

/**
 * Begins a closed cluster at the node that is asked.
 *
 * @param nodes how many form it, this one included
 * @param placementGroups 0 lets the cluster choose
 */
public record FoundRequest(int nodes, int placementGroups) {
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
    }
}
