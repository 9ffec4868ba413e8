package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.Volume;
import io.mirach.model.VolumeTable;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The heap that snapshots and their volumes take on each node, against a quarter of that heap.
 * Every replica has the tables of all volumes with a slot in its group. Immutable.
 */
public final class SnapshotBudget {
    // Rounded up from the measurements in docs/internals/memory.md.
    private static final long SNAPSHOT_BYTES_IN_GROUP = 64;
    private static final long VOLUME_BYTES_IN_GROUP = 768;
    private static final long SNAPSHOT_BYTES_IN_MAP = 240;
    // A node reports its heap as a number of replicas, one for each 8 MiB.
    private static final long BYTES_PER_MAX_REPLICA = 2 << 20;

    private final ClusterImage image;
    private final SortedMap<String, Long> percents = new TreeMap<>();

    /**
     * @param image the whole map
     * @param maxReplicas by node; one that has not reported it sets no limit
     */
    public SnapshotBudget(ClusterImage image, Map<String, Integer> maxReplicas) {
        this.image = image;
        Map<String, Long> bytes = new HashMap<>();
        for (PlacementGroup group : image.placementGroups().values()) {
            VolumeTable.Count count = image.volumes().countIn(group.id());
            long ofGroup =
                    count.volumes() * VOLUME_BYTES_IN_GROUP
                            + count.snapshots() * SNAPSHOT_BYTES_IN_GROUP;
            group.replicaSet()
                    .holders()
                    .forEach(each -> bytes.merge(each.node(), ofGroup, Long::sum));
        }
        long ofMap = image.volumes().snapshotCount() * SNAPSHOT_BYTES_IN_MAP;
        image.metaReplicas().holders().forEach(each -> bytes.merge(each.node(), ofMap, Long::sum));
        bytes.forEach(
                (node, used) -> {
                    int replicas = Math.max(1, maxReplicas.getOrDefault(node, Integer.MAX_VALUE));
                    percents.put(node, 100 * used / (replicas * BYTES_PER_MAX_REPLICA));
                });
    }

    /** The nodes that use at least so many percent of their budget, with the percentage. */
    public SortedMap<String, Long> nodesFrom(int percent) {
        SortedMap<String, Long> some = new TreeMap<>(percents);
        some.values().removeIf(used -> used < percent);
        return some;
    }

    /** Whether every node that would hold another snapshot of this volume has budget left. */
    public boolean allows(Volume volume) {
        return Stream.concat(
                        Stream.of(image.metaReplicas()),
                        Set.copyOf(volume.slots()).stream()
                                .map(group -> image.placementGroups().get(group).replicaSet()))
                .flatMap(replicas -> replicas.holders().stream())
                .map(Replica::node)
                .allMatch(node -> percents.get(node) < 100);
    }
}
