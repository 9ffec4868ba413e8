package io.mirach.admin.access;

import java.util.List;
import java.util.UUID;

/**
 * How far a new cluster is.
 *
 * @param missingNodes that have yet to join; 0 once it is formed
 * @param codes for those, in the answer to a {@link FoundRequest}
 */
public record FoundingView(UUID clusterId, int missingNodes, List<String> codes) {
    public FoundingView {
        codes = List.copyOf(codes);
    }
}
