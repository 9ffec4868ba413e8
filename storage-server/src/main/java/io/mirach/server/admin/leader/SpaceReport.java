package io.mirach.server.admin.leader;

import io.mirach.admin.DfView;
import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.server.cluster.NodeHeartbeat;
import io.mirach.server.cluster.NodeObservations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** How full the disks are. Stateless; any thread. */
public record SpaceReport(ClusterImage image, NodeObservations seen) {
    static final double NEAR_FULL = 0.85;

    public DfView df() {
        List<DfView.Row> rows = new ArrayList<>();
        List<StorageNode> nodes =
                image.nodes().values().stream()
                        .sorted(Comparator.comparing(StorageNode::name))
                        .toList();
        for (StorageNode node : nodes) {
            seen.of(node.name()).stream()
                    .flatMap(heartbeat -> heartbeat.dirs().stream())
                    .map(dir -> row(node, dir))
                    .forEach(rows::add);
        }
        return new DfView(capacity(), provisionedBytes(), rows);
    }

    private static DfView.Row row(StorageNode node, NodeHeartbeat.DirUsage dir) {
        return new DfView.Row(
                node.name(),
                dir.dataDir(),
                dir.path(),
                dir.capacityBytes(),
                dir.usedBytes(),
                dir.availableBytes(),
                fill(dir));
    }

    private static DfView.Fill fill(NodeHeartbeat.DirUsage dir) {
        // The node itself refuses writes, so its word counts, not a percentage.
        return switch (dir.room()) {
            case LOW -> DfView.Fill.FULL;
            case SCARCE -> DfView.Fill.NEAR_FULL;
            case AMPLE ->
                    dir.availableBytes() < (1 - NEAR_FULL) * dir.capacityBytes()
                            ? DfView.Fill.NEAR_FULL
                            : DfView.Fill.OK;
        };
    }

    public StatusView.Capacity capacity() {
        long total = 0;
        long used = 0;
        long available = 0;
        for (String node : image.nodes().keySet()) {
            for (NodeHeartbeat.DirUsage dir :
                    seen.of(node).map(NodeHeartbeat::dirs).orElse(List.of())) {
                total += dir.capacityBytes();
                used += dir.usedBytes();
                available += dir.availableBytes();
            }
        }
        return new StatusView.Capacity(total, used, available);
    }

    public long provisionedBytes() {
        return image.volumes().values().stream()
                .filter(Volume::exists)
                .mapToLong(Volume::sizeBytes)
                .sum();
    }
}
