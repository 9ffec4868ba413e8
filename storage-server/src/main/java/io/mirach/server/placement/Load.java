package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * What nodes and data dirs hold, moves taken as done, and what more fits on them. The meta group
 * weighs nothing.
 */
final class Load {
    private final ClusterSight sight;
    private final Map<String, List<Replica>> places = new HashMap<>();
    private final Map<String, Integer> ofNode = new HashMap<>();
    private final Map<UUID, Integer> ofDir = new HashMap<>();
    // Before the moves.
    private final Map<UUID, Integer> membersOfDir = new HashMap<>();
    // What takes memory: both ends of a move, and nothing of a disk that is lost.
    private final Map<String, Integer> openOnNode = new HashMap<>();
    // By file system.
    private final Map<String, Long> bytesOnTheirWay = new HashMap<>();

    Load(ClusterImage image, ClusterSight sight, List<GroupInSight> groups) {
        this.sight = sight;
        for (PlacementGroup group : image.placementGroups().values()) {
            for (Replica member : group.replicaSet().replicas()) {
                UUID dir = member.dataDir();
                count(member, 1);
                membersOfDir.merge(dir, 1, Integer::sum);
                if (image.nodeOfDataDir(dir).isPresent() && !sight.disks().lost().contains(dir)) {
                    openOnNode.merge(member.node(), 1, Integer::sum);
                }
            }
        }
        groups.forEach(group -> group.replicaSet().move().ifPresent(move -> add(group, move)));
    }

    void add(GroupInSight group, ReplicaMove move) {
        if (group.group().placementGroup().isEmpty()) {
            return;
        }
        count(move.from(), -1);
        count(move.to(), 1);
        openOnNode.merge(move.to().node(), 1, Integer::sum);
        ClusterSight.Room room = sight.rooms().get(move.to().dataDir());
        if (room != null) {
            bytesOnTheirWay.merge(room.fileSystem(), bytes(group), Long::sum);
        }
    }

    private void count(Replica replica, int more) {
        ofNode.merge(replica.node(), more, Integer::sum);
        ofDir.merge(replica.dataDir(), more, Integer::sum);
    }

    /** A node's data dirs that serve, and are not being emptied. */
    List<Replica> places(StorageNode node) {
        return places.computeIfAbsent(
                node.name(),
                name ->
                        node.dataDirs().stream()
                                .map(DataDir::id)
                                .filter(
                                        dir ->
                                                sight.rooms().containsKey(dir)
                                                        && !node.duty().drains(dir))
                                .map(dir -> new Replica(name, dir))
                                .toList());
    }

    /** Replicas per data dir, if the node had {@code more} of them. */
    double fill(StorageNode node, int more) {
        return (double) (ofNode.getOrDefault(node.name(), 0) + more)
                / Math.max(1, places(node).size());
    }

    double fill(StorageNode node) {
        return fill(node, 0);
    }

    int replicasAt(Replica place) {
        return ofDir.getOrDefault(place.dataDir(), 0);
    }

    /**
     * A move within a node may take it one beyond its limit: else a full node could drain no disk.
     */
    boolean hasMemory(StorageNode node, GroupInSight group, Replica from) {
        boolean frees =
                node.dataDir(from.dataDir()).isPresent()
                        && !sight.disks().lost().contains(from.dataDir());
        return group.group().placementGroup().isEmpty()
                || openOnNode.getOrDefault(node.name(), 0) - (frees ? 1 : 0)
                        < sight.disks().maxReplicas().getOrDefault(node.name(), Integer.MAX_VALUE);
    }

    /** Those of a node's {@link #places} that have the space for a replica of the group. */
    Stream<Replica> placesWithSpace(StorageNode node, GroupInSight group) {
        long bytes = bytes(group);
        return places(node).stream()
                .filter(
                        place -> {
                            ClusterSight.Room room = sight.rooms().get(place.dataDir());
                            return group.group().placementGroup().isEmpty()
                                    ? room.ample()
                                    : room.takes(
                                            bytes
                                                    + bytesOnTheirWay.getOrDefault(
                                                            room.fileSystem(), 0L));
                        });
    }

    /** An estimate: what a replica takes on the disks of the group's members, on average. */
    private long bytes(GroupInSight group) {
        double mean =
                group.replicaSet().replicas().stream()
                        .map(Replica::dataDir)
                        .filter(sight.rooms()::containsKey)
                        .mapToLong(
                                dir ->
                                        sight.rooms().get(dir).usedBytes()
                                                / membersOfDir.getOrDefault(dir, 1))
                        .average()
                        .orElse(0);
        return Math.max(
                (long) mean,
                sight.disks().leastBytes().getOrDefault(group.group().raftGroupId(), 0L));
    }
}
