package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.cluster.observation.NodeHeartbeat.Damage.Lost;
import io.mirach.server.cluster.observation.NodeObservations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Names the volumes with blocks that no replica has intact. */
record LostBlocks(ClusterImage image, NodeObservations seen) {
    void judge(HealthReasons reasons) {
        byVolume()
                .forEach(
                        (id, items) ->
                                image.volumes()
                                        .find(id)
                                        .ifPresent(volume -> add(reasons, volume, items)));
    }

    /** One line for each group in which a volume has lost blocks. */
    Map<VolumeId, List<String>> byVolume() {
        Map<VolumeId, List<String>> found = new TreeMap<>();
        for (PlacementGroup group : image.placementGroups().values()) {
            Set<VolumeId> named = new HashSet<>();
            for (Lost lost : reported(group)) {
                if (named.add(lost.volume())) {
                    found.computeIfAbsent(lost.volume(), id -> new ArrayList<>())
                            .add(
                                    "%s: %s or more blocks of 4 KiB, one at byte %s"
                                            .formatted(
                                                    group.id(),
                                                    lost.blocks(),
                                                    lost.firstBlock() * Block.BYTES));
                }
            }
        }
        return found;
    }

    /** The replica that knows most comes first. */
    private List<Lost> reported(PlacementGroup group) {
        return group.replicaSet().replicas().stream()
                .flatMap(replica -> seen.report(replica, group.raftGroupId()).stream())
                .flatMap(report -> report.damage().lost().stream())
                .sorted(Comparator.comparingInt(Lost::blocks).reversed())
                .toList();
    }

    private static void add(HealthReasons reasons, Volume volume, List<String> items) {
        reasons.add(
                StatusView.Health.ERROR,
                "BLOCKS_LOST",
                "volume "
                        + volume.name()
                        + " or its snapshots have blocks that no replica has intact: reading them fails, also in clones",
                "start any node that is down; otherwise restore a backup, or overwrite the blocks and delete the snapshots that hold them",
                items);
    }
}
