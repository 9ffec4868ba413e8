package io.mirach.admin.access;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a node that all nodes of a rekey have joined.
 *
 * @param nodes their names, by the digests of their new keys
 * @param endpoints their HTTP addresses
 */
@NullMarked
public record ResumeRequest(Map<String, String> nodes, List<String> endpoints) {
    public ResumeRequest {
        if (nodes == null || endpoints == null) {
            throw new IllegalArgumentException("nodes and endpoints are needed");
        }
        nodes = Map.copyOf(nodes);
        endpoints = List.copyOf(endpoints);
    }
}
