package io.mirach.admin.access;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * How far a rekey is.
 *
 * @param codes the join tokens of the nodes that have yet to join, by their names
 * @param quorum whether the nodes that return are a majority of the metadata group
 */
@NullMarked
public record RekeyView(UUID clusterId, Map<String, String> codes, boolean quorum) {
    public RekeyView {
        codes = Collections.unmodifiableMap(new TreeMap<>(codes));
    }
}
