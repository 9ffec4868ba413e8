package io.mirach.server.cluster.map;

import io.mirach.admin.NodeInitRequest;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Where nodes are reached: as the map says, unless a node has said otherwise since. The map learns
 * of new addresses from the meta leader, which must be found first. What a node said counts until
 * the map says anything else of it than it did then. Thread-safe.
 */
public final class NodeAddresses {
    /** What a node said, and what the map said of it then. */
    private record Told(StorageNode known, StorageNode now) {}

    private record Located(ClusterImage map, Map<String, Told> told, ClusterImage image) {}

    private final Supplier<ClusterImage> map;
    private volatile Map<String, Told> told = Map.of();
    private volatile Located last;

    public NodeAddresses(Supplier<ClusterImage> map) {
        this.map = map;
        ClusterImage image = map.get();
        this.last = new Located(image, told, image);
    }

    /** The newest map, with the nodes where they are. */
    public ClusterImage image() {
        ClusterImage current = map.get();
        Map<String, Told> known = told;
        Located located = last;
        if (located.map() != current || located.told() != known) {
            boolean asBefore =
                    located.told() == known && located.map().nodes().equals(current.nodes());
            located =
                    new Located(
                            current,
                            known,
                            asBefore
                                    ? current.withNodes(located.image().nodes())
                                    : located(current, known));
            last = located;
        }
        return located.image();
    }

    /** A node says where it is. Not taken from one that is not what the map knows by that name. */
    public synchronized void told(StorageNode now) {
        StorageNode known = map.get().nodes().get(now.name());
        if (known == null || !ids(now).containsAll(ids(known))) {
            return;
        }
        Map<String, Told> changed = new HashMap<>(told);
        changed.put(now.name(), new Told(known, now.with(known.duty())));
        told = Map.copyOf(changed);
    }

    /** Where a node without a map asks for one. */
    public static List<NodeInitRequest.MetaMember> metaMembers(ClusterImage image) {
        List<NodeInitRequest.MetaMember> members = new ArrayList<>();
        for (Replica replica : image.metaReplicas().replicas()) {
            StorageNode node = image.nodes().get(replica.node());
            // One whose data dir was lost is no member to ask.
            if (node == null) {
                continue;
            }
            node.dataDir(replica.dataDir())
                    .ifPresent(
                            dir ->
                                    members.add(
                                            new NodeInitRequest.MetaMember(
                                                    replica.node(),
                                                    dir.id(),
                                                    dir.raftAddress(),
                                                    node.nativeAddress())));
        }
        return members;
    }

    private static List<UUID> ids(StorageNode node) {
        return node.dataDirs().stream().map(DataDir::id).toList();
    }

    private static ClusterImage located(ClusterImage image, Map<String, Told> told) {
        Map<String, StorageNode> nodes = new HashMap<>(image.nodes());
        told.forEach(
                (name, one) ->
                        nodes.computeIfPresent(
                                name, (n, node) -> node.equals(one.known()) ? one.now() : node));
        return nodes.equals(image.nodes()) ? image : image.withNodes(nodes);
    }
}
