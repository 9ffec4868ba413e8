package io.mirach.server.admin.leader;

import io.mirach.admin.DfView;
import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.observation.DiskCapacity;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.store.space.Room;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** How full the disks are. Any thread. */
public record SpaceReport(ClusterImage image, NodeObservations seen) {
    DiskCapacity usable() {
        return seen.disks()
                .capacity(
                        image,
                        image.nodes().keySet().stream()
                                .flatMap(node -> inService(node).stream())
                                .map(NodeHeartbeat.DirUsage::dataDir)
                                .collect(Collectors.toSet()));
    }

    private List<NodeHeartbeat.DirUsage> inService(String node) {
        return seen.of(node)
                .filter(any -> seen.isUp(node))
                .map(NodeHeartbeat::dirs)
                .orElse(List.of());
    }

    /** The disks of a node that is down have rows without usable space, and are in no total. */
    public DfView df() {
        DiskCapacity usable = usable();
        List<DfView.Row> rows = new ArrayList<>();
        List<StorageNode> nodes =
                image.nodes().values().stream()
                        .sorted(Comparator.comparing(StorageNode::name))
                        .toList();
        for (StorageNode node : nodes) {
            seen.of(node.name()).stream()
                    .flatMap(heartbeat -> heartbeat.dirs().stream())
                    .map(dir -> row(node, dir, usable))
                    .forEach(rows::add);
        }
        return new DfView(capacity(usable), image.volumes().existingBytes(), rows);
    }

    private DfView.Row row(StorageNode node, NodeHeartbeat.DirUsage dir, DiskCapacity usable) {
        return new DfView.Row(
                node.name(),
                dir.dataDir(),
                dir.path(),
                dir.capacityBytes(),
                dir.usedBytes(),
                dir.availableBytes(),
                seen.isUp(node.name()) ? fill(dir, usable) : DfView.Fill.OK,
                Optional.of(usable.of(dir.dataDir())));
    }

    private DfView.Fill fill(NodeHeartbeat.DirUsage dir, DiskCapacity usable) {
        // The node itself refuses writes, so its word counts, not a percentage.
        if (dir.room() == Room.LOW) {
            return DfView.Fill.FULL;
        }
        return seen.disks().judgeNearFull(usable, dir.dataDir())
                ? DfView.Fill.NEAR_FULL
                : DfView.Fill.OK;
    }

    /** Space that data dirs of a node share is counted once. */
    private StatusView.Capacity capacity(DiskCapacity usable) {
        long total = 0;
        long used = 0;
        long available = 0;
        for (String node : image.nodes().keySet()) {
            Map<UUID, String> fileSystems = new HashMap<>();
            for (DiskReport disk : seen.of(node).map(NodeHeartbeat::disks).orElse(List.of())) {
                disk.dataDir().ifPresent(id -> fileSystems.put(id, disk.fileSystem()));
            }
            Set<String> counted = new HashSet<>();
            for (NodeHeartbeat.DirUsage dir : inService(node)) {
                used += dir.usedBytes();
                String fileSystem = fileSystems.getOrDefault(dir.dataDir(), "");
                if (fileSystem.isEmpty() || counted.add(fileSystem)) {
                    total += dir.capacityBytes();
                    available += dir.availableBytes();
                }
            }
        }
        return new StatusView.Capacity(total, used, available, Optional.of(usable.total()));
    }
}
