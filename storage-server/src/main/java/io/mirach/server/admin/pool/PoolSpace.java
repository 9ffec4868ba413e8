package io.mirach.server.admin.pool;

import io.mirach.admin.access.CapacityView;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.StorageNode;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.store.space.FreeSpace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * The space of pools, as their users can use it. Pure.
 *
 * @param image with the volumes of all projects
 * @param rooms by data dir
 * @param liveBytes by Raft group
 */
public record PoolSpace(
        ClusterImage image, Map<UUID, ClusterSight.Room> rooms, Map<UUID, Long> liveBytes) {
    /** A pool's groups. */
    public static List<PlacementGroup> groups(ClusterImage image, Pool pool) {
        return image.placementGroups().values().stream()
                .filter(group -> group.poolName().equals(pool.name()))
                .toList();
    }

    public long bytesOf(PlacementGroup group) {
        return liveBytes.getOrDefault(group.raftGroupId(), 0L);
    }

    /** Those in service that the pool may use, by node. A shared file system counts once. */
    public Map<StorageNode, List<ClusterSight.Room>> disks(Pool pool) {
        Map<StorageNode, List<ClusterSight.Room>> all = new HashMap<>();
        for (StorageNode node : image.nodes().values()) {
            if (node.duty().state() != NodeDuty.State.IN_SERVICE
                    || pool.domain().of(node).isEmpty()) {
                continue;
            }
            Set<String> counted = new HashSet<>();
            for (DataDir dir : node.dataDirs()) {
                ClusterSight.Room room = rooms.get(dir.id());
                if (room != null
                        && !node.duty().drains(dir.id())
                        && room.deviceClass().equals(pool.deviceClass())
                        && counted.add(room.fileSystem())) {
                    all.computeIfAbsent(node, any -> new ArrayList<>()).add(room);
                }
            }
        }
        return all;
    }

    /** Within the quotas of the pool, and of a tenant. */
    CapacityView usable(Pool pool, Optional<String> tenant) {
        Map<StorageNode, List<ClusterSight.Room>> disks = disks(pool);
        List<PlacementGroup> groups = groups(image, pool);
        int most = Math.max(groups.size(), pool.fixedGroups().orElse(Integer.MAX_VALUE));
        long ofAll = image.bytesByPool().getOrDefault(pool.name(), 0L);
        long own =
                tenant.map(project -> image.bytesByPool(project).getOrDefault(pool.name(), 0L))
                        .orElse(ofAll);
        CapacityView space =
                new CapacityView(
                        ReplicaFit.of(pool, sums(disks, most, PoolSpace::total)),
                        ReplicaFit.of(pool, sums(disks, most, PoolSpace::free)),
                        own);
        // A replica lies on one disk.
        long ofGroup =
                sums(disks, 1, PoolSpace::total).values().stream()
                        .sorted(Comparator.reverseOrder())
                        .limit(pool.replicas())
                        .mapToLong(Long::longValue)
                        .min()
                        .orElse(0);
        space =
                within(
                        space,
                        pool.fixedGroups().map(any -> most * ofGroup),
                        groups.stream().mapToLong(this::bytesOf).sum());
        space = within(space, pool.maxBytes(), ofAll);
        if (tenant.isEmpty()) {
            return space;
        }
        Project.Quota quota = image.project(tenant.get()).quota();
        return within(
                within(space, quota.maxBytesIn(pool.name()), own),
                Optional.of(quota.maxBytes()),
                image.volumes().useOf(tenant.get()).bytes());
    }

    /** Of the so many largest disks of each node. */
    private static Map<StorageNode, Long> sums(
            Map<StorageNode, List<ClusterSight.Room>> disks,
            int count,
            Function<ClusterSight.Room, Long> bytes) {
        Map<StorageNode, Long> sums = new HashMap<>();
        disks.forEach(
                (node, its) ->
                        sums.put(
                                node,
                                its.stream()
                                        .map(bytes)
                                        .sorted(Comparator.reverseOrder())
                                        .limit(count)
                                        .reduce(0L, Long::sum)));
        return sums;
    }

    private static long total(ClusterSight.Room disk) {
        return aboveReserve(disk, disk.capacityBytes());
    }

    private static long free(ClusterSight.Room disk) {
        return disk.low() ? 0 : aboveReserve(disk, disk.availableBytes());
    }

    private static long aboveReserve(ClusterSight.Room disk, long bytes) {
        return Math.max(0, bytes - FreeSpace.leastReserveBytes(disk.capacityBytes()));
    }

    private static CapacityView within(CapacityView space, Optional<Long> limit, long taken) {
        long max = limit.filter(bytes -> bytes != Project.Quota.UNLIMITED).orElse(Long.MAX_VALUE);
        return new CapacityView(
                Math.min(space.totalBytes(), max),
                Math.min(space.freeBytes(), Math.max(0, max - taken)),
                space.provisionedBytes());
    }
}
