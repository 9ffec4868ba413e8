package io.mirach.protocol.cluster;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.Printable;
import java.util.List;

/**
 * Where a gateway's requests do not get on.
 *
 * @param unreachable native addresses of nodes to which it gets no data
 */
public record Stalls(List<Stuck> stuck, List<String> unreachable) {
    /** Of each list. */
    public static final int MAX_ITEMS = 64;

    public Stalls {
        if (stuck.size() > MAX_ITEMS || unreachable.size() > MAX_ITEMS) {
            throw new IllegalArgumentException("more than " + MAX_ITEMS + " stalls");
        }
        unreachable.forEach(
                address ->
                        Printable.check("an address", address, 2 * RegisterGateway.MAX_NAME_CHARS));
        stuck = List.copyOf(stuck);
        unreachable = List.copyOf(unreachable);
    }

    /** The oldest request to a placement group. */
    public record Stuck(PlacementGroupId group, long waitedMs) {}
}
