package io.mirach.model;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** The nodes of a cluster map, by name. Immutable. */
public final class NodeTable extends AbstractMap<String, StorageNode> {
    private final Map<String, StorageNode> byName;
    private final Map<UUID, StorageNode> byDataDir;

    private NodeTable(Map<String, StorageNode> nodes) {
        Map<UUID, StorageNode> dirs = new HashMap<>();
        nodes.values().forEach(node -> node.dataDirs().forEach(dir -> dirs.put(dir.id(), node)));
        // Map.copyOf probes linearly, and numbered names have neighbouring hashes.
        byName = Collections.unmodifiableMap(new HashMap<>(nodes));
        byDataDir = Map.copyOf(dirs);
    }

    public static NodeTable of(Map<String, StorageNode> nodes) {
        return nodes instanceof NodeTable table ? table : new NodeTable(nodes);
    }

    Optional<StorageNode> ofDataDir(UUID dataDir) {
        return Optional.ofNullable(byDataDir.get(dataDir));
    }

    @Override
    public StorageNode get(Object name) {
        return byName.get(name);
    }

    @Override
    public boolean containsKey(Object name) {
        return byName.containsKey(name);
    }

    @Override
    public Set<Map.Entry<String, StorageNode>> entrySet() {
        return byName.entrySet();
    }
}
