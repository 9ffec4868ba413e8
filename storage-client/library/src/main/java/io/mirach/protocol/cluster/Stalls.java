package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Printable;
import io.mirach.model.SlowRequest;
import java.util.List;

/**
 * Where a gateway's requests do not get on.
 *
 * @param unreachable native addresses of nodes to which it gets no data
 * @param slow the recent ones, oldest first
 */
public record Stalls(
        List<Stuck> stuck,
        List<String> unreachable,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                List<SlowRequest> slow) {
    /** Of each list. */
    public static final int MAX_ITEMS = 64;

    public Stalls {
        if (stuck.size() > MAX_ITEMS || unreachable.size() > MAX_ITEMS || slow.size() > MAX_ITEMS) {
            throw new IllegalArgumentException("more than " + MAX_ITEMS + " stalls");
        }
        unreachable.forEach(
                address ->
                        Printable.check("an address", address, 2 * RegisterGateway.MAX_NAME_CHARS));
        stuck = List.copyOf(stuck);
        unreachable = List.copyOf(unreachable);
        slow = List.copyOf(slow);
    }

    /** The oldest request to a placement group. */
    public record Stuck(PlacementGroupId group, long waitedMs) {}
}
