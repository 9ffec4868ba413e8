package io.mirach.admin.access;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Begins or continues to give a cluster's nodes new keys, at the node that is asked.
 *
 * @param without the names of the nodes that do not return
 */
@NullMarked
public record RekeyRequest(List<String> without) {
    public RekeyRequest {
        if (without == null) {
            throw new IllegalArgumentException("without is missing");
        }
        without = List.copyOf(without);
    }
}
