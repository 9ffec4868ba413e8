package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import io.mirach.server.store.space.FreeSpace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * What nodes and data dirs hold, moves taken as done, and what more fits on them. The meta group
 * weighs nothing. Confined to one plan.
 */
final class Load {
    /**
     * A group with less counts as empty: the first writes to a new cluster are no reason to move.
     */
    static final long EMPTY_BYTES = 8 << 20;

    private static final double PLACED_FILL = FreeSpace.MAX_LIVE_PERCENT / 100.0;
    // Disks are never quite level, and one that was filled to the limit must fit an equal one.
    private static final double REPLACED_FILL = 0.88;
    private static final double EQUAL_FILL = 0.01;
    private static final long MOVE_MARGIN_BYTES = 256 << 20;

    /** A node that takes replicas. */
    static final class Host {
        final StorageNode node;
        final int index;
        final int maxReplicas;
        // What takes memory: both ends of a move, and nothing of a disk that is lost.
        int open;

        private Host(StorageNode node, int index, int maxReplicas) {
            this.node = node;
            this.index = index;
            this.maxReplicas = maxReplicas;
        }
    }

    /** What data dirs share. */
    private static final class FileSystem {
        int dirs;
        long bytesOnTheirWay;
        // Garbage, logs and unfinished copies. Negative if flattened clones share many blocks.
        long notLiveBytes;
    }

    /** A data dir of a host that serves, and is not being emptied. */
    static final class Dir {
        final Replica place;
        final Host host;
        final int index;
        final ClusterSight.Room room;
        final List<Weighed> groups = new ArrayList<>();
        long weight;
        // Without the groups that weigh more than they hold.
        long heavyWeight;
        private final FileSystem fileSystem;

        private Dir(
                Replica place,
                Host host,
                int index,
                ClusterSight.Room room,
                FileSystem fileSystem) {
            this.place = place;
            this.host = host;
            this.index = index;
            this.room = room;
            this.fileSystem = fileSystem;
        }

        double capacity() {
            return Math.max(1.0, (double) room.capacityBytes() / fileSystem.dirs);
        }

        boolean isOf(Pool pool) {
            return room.deviceClass().equals(pool.deviceClass());
        }

        /** Guests write while slots arrive, so a move stays a margin below what the disk holds. */
        private long spaceToGrow() {
            long capacity = room.capacityBytes();
            return FreeSpace.maxLiveBytes(capacity - Math.min(MOVE_MARGIN_BYTES, capacity / 32))
                    - (long) (fill(fileSystem.bytesOnTheirWay) * capacity);
        }

        /** Live data and other programs' files, as a part of its file system. */
        private double fill(long moreBytes) {
            long taken = room.capacityBytes() - room.availableBytes() - fileSystem.notLiveBytes;
            return (double) (taken + moreBytes) / Math.max(1, room.capacityBytes());
        }
    }

    /** A group, and where its replicas will be. */
    static final class Weighed {
        final GroupInSight seen;
        final List<Replica> replicas;
        boolean counted = true;
        long bytes;
        long weight;
        // What a copy needs on a disk.
        private long space;

        private Weighed(GroupInSight seen) {
            this.seen = seen;
            this.replicas = new ArrayList<>(seen.replicaSet().replicas());
        }

        /** Not for the meta group. */
        PlacementGroupId id() {
            return seen.group().placementGroup().orElseThrow();
        }

        boolean isHeavy() {
            return bytes >= weight;
        }
    }

    final ClusterImage image;
    final ClusterSight sight;
    final MetaRules metaRules;

    /** The meta group first. Those that nobody leads are among them. */
    final List<Weighed> groups = new ArrayList<>();

    private final Map<String, Host> hosts = new HashMap<>();
    private final Map<UUID, Dir> dirs = new LinkedHashMap<>();
    private final Map<String, List<Dir>> ofClass = new TreeMap<>();

    Load(ClusterImage image, ClusterSight sight, List<GroupInSight> all) {
        this.image = image;
        this.sight = sight;
        this.metaRules = MetaRules.of(image);
        image.nodes().values().stream()
                .filter(
                        node ->
                                node.duty().takesReplicas(sight.nowMs())
                                        && sight.up().contains(node.name()))
                .sorted(Comparator.comparing(StorageNode::name))
                .forEach(this::add);
        all.forEach(group -> groups.add(new Weighed(group)));
        weigh(groups.subList(1, groups.size()));
        for (Weighed group : groups) {
            for (Replica member : group.replicas) {
                arrive(group, member);
                dir(member).ifPresent(dir -> dir.fileSystem.notLiveBytes -= group.bytes);
            }
            group.seen.replicaSet().move().ifPresent(move -> begin(group, move));
        }
    }

    private void add(StorageNode node) {
        Host host =
                new Host(
                        node,
                        hosts.size(),
                        sight.disks().maxReplicas().getOrDefault(node.name(), Integer.MAX_VALUE));
        hosts.put(node.name(), host);
        Map<String, FileSystem> fileSystems = new HashMap<>();
        for (DataDir each : node.dataDirs()) {
            ClusterSight.Room room = sight.rooms().get(each.id());
            if (room != null && !node.duty().drains(each.id())) {
                FileSystem shared =
                        fileSystems.computeIfAbsent(room.fileSystem(), name -> new FileSystem());
                shared.dirs++;
                shared.notLiveBytes += room.usedBytes();
                Dir dir =
                        new Dir(
                                new Replica(node.name(), each.id()),
                                host,
                                dirs.size(),
                                room,
                                shared);
                dirs.put(each.id(), dir);
                ofClass.computeIfAbsent(room.deviceClass(), name -> new ArrayList<>()).add(dir);
            }
        }
    }

    /** At least a quarter of the mean of its class, so that empty groups spread too. */
    private void weigh(List<Weighed> placementGroups) {
        Map<UUID, Integer> members = new HashMap<>();
        placementGroups.forEach(
                group ->
                        group.replicas.forEach(
                                member -> members.merge(member.dataDir(), 1, Integer::sum)));
        for (Weighed group : placementGroups) {
            UUID id = group.seen.group().raftGroupId();
            Long bytes = sight.disks().liveBytes().get(id);
            group.counted = bytes != null;
            group.bytes = bytes != null ? bytes : group.seen.isNew() ? 0 : estimate(group, members);
            group.space = Math.max(group.bytes, sight.disks().leastBytes().getOrDefault(id, 0L));
        }
        Map<String, Double> means =
                placementGroups.stream()
                        .collect(
                                Collectors.groupingBy(
                                        group -> group.seen.pool().deviceClass(),
                                        Collectors.averagingLong(group -> group.bytes)));
        for (Weighed group : placementGroups) {
            long least =
                    Math.max(EMPTY_BYTES, (long) (means.get(group.seen.pool().deviceClass()) / 4));
            group.weight = Math.max(group.bytes, least);
        }
    }

    /** What a replica takes on the disks of the group's members, on average. */
    private long estimate(Weighed group, Map<UUID, Integer> members) {
        return (long)
                group.replicas.stream()
                        .map(Replica::dataDir)
                        .filter(sight.rooms()::containsKey)
                        .mapToLong(dir -> sight.rooms().get(dir).usedBytes() / members.get(dir))
                        .average()
                        .orElse(0);
    }

    /** The old replica keeps its memory and its space for the time being. */
    void begin(Weighed group, ReplicaMove move) {
        group.replicas.replaceAll(member -> member.equals(move.from()) ? move.to() : member);
        dir(move.from())
                .filter(from -> from.groups.remove(group))
                .ifPresent(from -> count(from, group, -1));
        arrive(group, move.to());
        dir(move.to()).ifPresent(to -> to.fileSystem.bytesOnTheirWay += group.space);
    }

    private void arrive(Weighed group, Replica at) {
        if (group.seen.isMeta()) {
            return;
        }
        Host host = hosts.get(at.node());
        if (host != null && takesMemory(at)) {
            host.open++;
        }
        Dir dir = dirs.get(at.dataDir());
        if (dir != null) {
            dir.groups.add(group);
            count(dir, group, 1);
        }
    }

    private static void count(Dir dir, Weighed group, int sign) {
        dir.weight += sign * group.weight;
        dir.heavyWeight += group.isHeavy() ? sign * group.weight : 0;
    }

    private boolean takesMemory(Replica at) {
        return image.nodeOfDataDir(at.dataDir()).isPresent()
                && !sight.disks().lost().contains(at.dataDir());
    }

    boolean takesNewGroups(Dir dir) {
        return !dir.room.low() && dir.fill(0) < PLACED_FILL;
    }

    /**
     * @param mustLeave whether it is a repair or a drain, which may fill a disk further
     */
    boolean hasSpace(Dir dir, Weighed group, boolean mustLeave) {
        if (group.seen.isMeta()) {
            return !dir.room.low();
        }
        long bytes = group.space + dir.fileSystem.bytesOnTheirWay;
        long capacity = dir.room.capacityBytes();
        long reserve = FreeSpace.leastReserveBytes(capacity);
        // What a cancelled copy took for garbage may be files that stay, such as quarantined logs.
        boolean wasCancelled =
                sight.disks().leastBytes().containsKey(group.seen.group().raftGroupId());
        if (dir.room.low()
                || dir.fill(bytes + reserve) >= 1
                || (wasCancelled && bytes + reserve >= dir.room.availableBytes())) {
            return false;
        }
        double fill = dir.fill(bytes);
        return fill < PLACED_FILL
                || (mustLeave && (fill < REPLACED_FILL || fill < leastFill(group) + EQUAL_FILL));
    }

    /** How much more a group can take by a move of slots, on all of its disks. */
    long spaceToGrow(Weighed group) {
        return group.replicas.stream()
                .mapToLong(
                        member ->
                                dir(member)
                                        .filter(dir -> !dir.room.low())
                                        .map(Dir::spaceToGrow)
                                        .orElse(0L))
                .min()
                .orElse(0);
    }

    /** Whether a disk of the group is fuller than any plan makes one. */
    boolean isOverfilled(Weighed group) {
        return group.replicas.stream()
                .flatMap(member -> dir(member).stream())
                .anyMatch(dir -> dir.fill(0) > REPLACED_FILL);
    }

    long smallestDisk(Weighed group) {
        return (long)
                group.replicas.stream()
                        .flatMap(member -> dir(member).stream())
                        .mapToDouble(Dir::capacity)
                        .min()
                        .orElse(Double.MAX_VALUE);
    }

    /** A further disk that is as full as all of the group's slows its writes no more. */
    private double leastFill(Weighed group) {
        return group.replicas.stream()
                .flatMap(member -> dir(member).stream())
                .mapToDouble(dir -> dir.fill(0))
                .min()
                .orElse(0);
    }

    /**
     * A move within a node may take it one beyond its limit: else a full node could drain no disk.
     */
    boolean hasMemory(Host host, Weighed group, Replica from) {
        return group.seen.isMeta()
                || host.open < host.maxReplicas
                || (host.open == host.maxReplicas
                        && from.node().equals(host.node.name())
                        && takesMemory(from));
    }

    Optional<Dir> dir(Replica place) {
        return Optional.ofNullable(dirs.get(place.dataDir()));
    }

    Collection<List<Dir>> classes() {
        return ofClass.values();
    }

    List<Dir> dirsOf(Pool pool) {
        return ofClass.getOrDefault(pool.deviceClass(), List.of());
    }

    /** The meta group may lie on any class. */
    Collection<Dir> dirsFor(Weighed group) {
        return group.seen.isMeta() ? dirs.values() : dirsOf(group.seen.pool());
    }

    int hostCount() {
        return hosts.size();
    }
}
