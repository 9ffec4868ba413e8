package io.mirach.server.admin.leader;

import io.mirach.admin.DfView;
import io.mirach.admin.StatusView;
import io.mirach.admin.access.CapacityView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.DiskReport;
import io.mirach.server.cluster.NodeHeartbeat;
import io.mirach.server.cluster.NodeObservations;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;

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
        return new DfView(capacity(), image.volumes().existingBytes(), rows);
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

    /**
     * @param tenant whose quota bounds it; the map has only its volumes
     */
    public CapacityView usable(Optional<String> tenant) {
        // A node that is away does not stop writes, so it must not make the cluster look full.
        List<StatusView.Capacity> nodes =
                image.nodes().keySet().stream()
                        .map(node -> capacity(List.of(node)))
                        .filter(node -> node.totalBytes() > 0)
                        .toList();
        int replicas =
                image.placementGroups().values().stream()
                        .mapToInt(group -> group.replicaSet().target().size())
                        .max()
                        .orElse(1);
        long total =
                replicated(nodes.stream().mapToLong(StatusView.Capacity::totalBytes), replicas);
        long free =
                replicated(nodes.stream().mapToLong(StatusView.Capacity::availableBytes), replicas);
        long quota =
                tenant.map(project -> image.project(project).quota().maxBytes())
                        .orElse(Project.Quota.UNLIMITED);
        if (quota != Project.Quota.UNLIMITED) {
            total = Math.min(total, quota);
            free =
                    Math.min(
                            free,
                            Math.max(
                                    0,
                                    quota - image.volumes().useOf(tenant.orElseThrow()).bytes()));
        }
        return new CapacityView(total, free, image.volumes().existingBytes());
    }

    /** How much fits if no node has two replicas of a block: a large node may not fill up. */
    static long replicated(LongStream bytesOfNodes, int replicas) {
        long[] sorted = bytesOfNodes.sorted().toArray();
        long left = LongStream.of(sorted).sum();
        long fits = left;
        int node = sorted.length;
        for (int copies = Math.min(replicas, node); copies > 0; copies--) {
            fits = Math.min(fits, left / copies);
            left -= sorted[--node];
        }
        return fits;
    }

    public StatusView.Capacity capacity() {
        return capacity(image.nodes().keySet());
    }

    /** Space that data dirs of a node share is counted once. */
    private StatusView.Capacity capacity(Collection<String> nodes) {
        long total = 0;
        long used = 0;
        long available = 0;
        for (String node : nodes) {
            Map<UUID, String> fileSystems = new HashMap<>();
            for (DiskReport disk : seen.of(node).map(NodeHeartbeat::disks).orElse(List.of())) {
                disk.dataDir().ifPresent(id -> fileSystems.put(id, disk.fileSystem()));
            }
            Set<String> counted = new HashSet<>();
            for (NodeHeartbeat.DirUsage dir :
                    seen.of(node).map(NodeHeartbeat::dirs).orElse(List.of())) {
                used += dir.usedBytes();
                String fileSystem = fileSystems.getOrDefault(dir.dataDir(), "");
                if (fileSystem.isEmpty() || counted.add(fileSystem)) {
                    total += dir.capacityBytes();
                    available += dir.availableBytes();
                }
            }
        }
        return new StatusView.Capacity(total, used, available);
    }
}
