package io.mirach.server.admin.pool;

import io.mirach.admin.access.CapacityView;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.observation.DiskCapacity;
import io.mirach.server.placement.ClusterSight;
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
import java.util.stream.Stream;

/**
 * The space of pools, as their users can use it. Pure.
 *
 * @param image with the volumes of all projects
 * @param rooms by data dir
 * @param liveBytes by Raft group
 * @param up the nodes that are heard
 */
public record PoolSpace(
        ClusterImage image,
        Map<UUID, ClusterSight.Room> rooms,
        Map<UUID, Long> liveBytes,
        Set<String> up) {
    /** Of the disks that serve now. */
    public static PoolSpace of(ClusterImage image, ClusterSight sight) {
        return new PoolSpace(image, sight.rooms(), sight.disks().liveBytes(), sight.up());
    }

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

    /** One full disk stops its groups, and so the volumes that have a slot in them. */
    private boolean refusesWrites(List<PlacementGroup> groups) {
        return groups.stream()
                .flatMap(group -> group.replicaSet().replicas().stream())
                .filter(member -> up.contains(member.node()))
                .flatMap(member -> Stream.ofNullable(rooms.get(member.dataDir())))
                .anyMatch(ClusterSight.Room::low);
    }

    /** Whatever the pool's quota is. */
    long freeBytes(Pool pool) {
        return usable(
                        new Pool(
                                pool.name(),
                                pool.deviceClass(),
                                pool.replicas(),
                                pool.domain(),
                                pool.leadingZone(),
                                pool.fixedGroups(),
                                Optional.empty(),
                                pool.stripes()),
                        Optional.empty())
                .freeBytes();
    }

    /** Within the quotas of the pool, and of a tenant. */
    CapacityView usable(Pool pool, Optional<String> tenant) {
        DiskCapacity capacity = new DiskCapacity(image, rooms, liveBytes);
        Function<ClusterSight.Room, Long> total = disk -> capacity.of(disk).totalBytes();
        Function<ClusterSight.Room, Long> free = disk -> capacity.of(disk).freeBytes();
        Map<StorageNode, List<ClusterSight.Room>> disks = disks(pool);
        List<PlacementGroup> groups = groups(image, pool);
        int most = Math.max(groups.size(), pool.fixedGroups().orElse(Integer.MAX_VALUE));
        long ofAll = image.bytesByPool().getOrDefault(pool.name(), 0L);
        long own =
                tenant.map(project -> image.bytesByPool(project).getOrDefault(pool.name(), 0L))
                        .orElse(ofAll);
        CapacityView space =
                new CapacityView(
                        ReplicaFit.of(pool, sums(disks, most, total)),
                        refusesWrites(groups) ? 0 : ReplicaFit.of(pool, sums(disks, most, free)),
                        own);
        // A replica lies on one disk.
        long ofGroup =
                sums(disks, 1, total).values().stream()
                        .sorted(Comparator.reverseOrder())
                        .limit(pool.replicas())
                        .mapToLong(Long::longValue)
                        .min()
                        .orElse(0);
        long live = groups.stream().mapToLong(this::bytesOf).sum();
        // What lies on failed, draining or overfull disks needs space on the others.
        space =
                new CapacityView(
                        space.totalBytes(),
                        Math.min(space.freeBytes(), Math.max(0, space.totalBytes() - live)),
                        own);
        space = within(space, pool.fixedGroups().map(any -> most * ofGroup), live);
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

    private static CapacityView within(CapacityView space, Optional<Long> limit, long taken) {
        long max = limit.filter(bytes -> bytes != Project.Quota.UNLIMITED).orElse(Long.MAX_VALUE);
        return new CapacityView(
                Math.min(space.totalBytes(), max),
                Math.min(space.freeBytes(), Math.max(0, max - taken)),
                space.provisionedBytes());
    }
}
