package io.mirach.server.cluster.observation;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.DiskSight;
import io.mirach.server.placement.SnapshotBudget;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.Room;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** What the meta leader has heard of single disks over time. Thread-safe. */
public final class HeardDisks {
    // Groups also shrink.
    private static final long SIZE_KEPT_NANOS = TimeUnit.HOURS.toNanos(1);

    /** Since when a data dir does not serve. */
    private record Out(long sinceNanos, boolean failed) {}

    /** What the target of a move held when the move was first seen. */
    private record Begun(long version, Replica target, long usedBytes) {}

    /**
     * A copy that did not fit.
     *
     * @param unusableBytes what was free beyond the least reserve when its target refused writes
     */
    private record GivenUp(long copiedBytes, long unusableBytes, long atNanos) {
        long leastBytes(long liveBytes) {
            return Math.max(copiedBytes, liveBytes) + unusableBytes;
        }

        GivenUp followedBy(GivenUp next) {
            return new GivenUp(
                    Math.max(copiedBytes, next.copiedBytes),
                    Math.max(unusableBytes, next.unusableBytes),
                    next.atNanos);
        }
    }

    private final LongSupplier nanoTime;
    private final Map<UUID, Out> out = new HashMap<>();
    private final Map<String, Integer> maxReplicas = new HashMap<>();
    private final Map<String, List<ClusterSight.Held>> stalled = new HashMap<>();
    private final Map<UUID, ClusterSight.Room> lastRooms = new HashMap<>();
    private final Set<UUID> nearFull = new HashSet<>();
    private final FillWatch fill = new FillWatch();
    // All by Raft group.
    private final Map<UUID, Long> liveBytes = new HashMap<>();
    private final Map<UUID, Begun> begun = new HashMap<>();
    private final Map<UUID, GivenUp> givenUp = new HashMap<>();

    HeardDisks(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    synchronized void clear() {
        out.clear();
        maxReplicas.clear();
        stalled.clear();
        lastRooms.clear();
        nearFull.clear();
        liveBytes.clear();
        begun.clear();
        givenUp.clear();
    }

    /** By the memory that the nodes last reported. */
    public synchronized SnapshotBudget snapshotBudget(ClusterImage image) {
        return new SnapshotBudget(image, maxReplicas);
    }

    synchronized void heard(NodeHeartbeat heartbeat) {
        String node = heartbeat.node().name();
        maxReplicas.put(node, heartbeat.run().maxReplicas());
        stalled.put(
                node,
                heartbeat.backfills().stream()
                        .filter(each -> each.round() == 0 && each.problem().isPresent())
                        .map(each -> new ClusterSight.Held(each.dataDir(), each.raftGroupId()))
                        .toList());
        for (DataDir dir : heartbeat.node().dataDirs()) {
            DiskReport.State state =
                    report(heartbeat, dir.id())
                            .map(DiskReport::state)
                            .orElse(DiskReport.State.SERVING);
            if (state == DiskReport.State.SERVING) {
                out.remove(dir.id());
            } else {
                out.merge(
                        dir.id(),
                        new Out(nanoTime.getAsLong(), state == DiskReport.State.FAILED),
                        (before, now) -> new Out(before.sinceNanos, before.failed || now.failed));
            }
        }
        lastRooms.putAll(rooms(heartbeat));
        for (NodeHeartbeat.ReplicaReport report : heartbeat.replicas()) {
            if (report.status().role() == ReplicaStatus.Role.LEADER) {
                report.liveBytes()
                        .ifPresent(bytes -> liveBytes.put(report.status().groupId(), bytes));
            }
        }
    }

    /** What a group stores, as one of its leaders last told; empty until one has. */
    public synchronized Optional<Long> liveBytes(UUID raftGroupId) {
        return Optional.ofNullable(liveBytes.get(raftGroupId));
    }

    /** Of these data dirs, as they were when they last served. */
    public synchronized DiskCapacity capacity(ClusterImage image, Set<UUID> dataDirs) {
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>(lastRooms);
        rooms.keySet().retainAll(dataDirs);
        return new DiskCapacity(image, rooms, liveBytes);
    }

    /** Remembers its answer, so that a disk at the threshold does not flap. */
    public synchronized boolean judgeNearFull(DiskCapacity capacity, UUID dataDir) {
        boolean isNear = capacity.isNearFull(dataDir, nearFull.remove(dataDir));
        if (isNear) {
            nearFull.add(dataDir);
        }
        return isNear;
    }

    /** As it was when the data dir last served. */
    public synchronized Optional<ClusterSight.Room> lastRoom(UUID dataDir) {
        return Optional.ofNullable(lastRooms.get(dataDir));
    }

    /** Empty from releases whose nodes end with any of their disks. */
    private static Optional<DiskReport> report(NodeHeartbeat heartbeat, UUID dataDir) {
        return heartbeat.disks().stream()
                .filter(disk -> disk.dataDir().equals(Optional.of(dataDir)))
                .findFirst();
    }

    synchronized boolean isOut(UUID dataDir) {
        return out.containsKey(dataDir);
    }

    /** Of the data dirs that a node serves. */
    synchronized Map<UUID, ClusterSight.Room> rooms(NodeHeartbeat heartbeat) {
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>();
        for (NodeHeartbeat.DirUsage dir : heartbeat.dirs()) {
            String fileSystem =
                    report(heartbeat, dir.dataDir())
                            .map(DiskReport::fileSystem)
                            .filter(name -> !name.isEmpty())
                            .orElseGet(dir.dataDir()::toString);
            if (!isOut(dir.dataDir())) {
                rooms.put(
                        dir.dataDir(),
                        new ClusterSight.Room(
                                dir.usedBytes(),
                                dir.availableBytes(),
                                dir.capacityBytes() - dir.reservedBytes().orElse(0),
                                dir.room() == Room.LOW,
                                heartbeat.node().name() + " " + fileSystem,
                                report(heartbeat, dir.dataDir())
                                        .map(DiskReport::deviceClass)
                                        .orElse(Pool.DEFAULT_CLASS)));
            }
        }
        return rooms;
    }

    /** Not part of {@link #sight}, which also gets the maps of dry runs. */
    public synchronized void forgetRemoved(ClusterImage image) {
        out.keySet().removeIf(dir -> image.nodeOfDataDir(dir).isEmpty());
        lastRooms.keySet().removeIf(dir -> image.nodeOfDataDir(dir).isEmpty());
        nearFull.retainAll(lastRooms.keySet());
    }

    /** See {@link NodeObservations#sight}. */
    synchronized DiskSight sight(
            ClusterImage image,
            Map<UUID, ClusterSight.Room> rooms,
            long replaceAfterMs,
            long nowMs) {
        long now = nanoTime.getAsLong();
        Map<UUID, Out> outInMap = new HashMap<>(out);
        outInMap.keySet().removeIf(dir -> image.nodeOfDataDir(dir).isEmpty());
        Set<UUID> lost = new HashSet<>();
        outInMap.forEach(
                (dir, since) -> {
                    boolean overdue =
                            replaceAfterMs > 0
                                    && TimeUnit.NANOSECONDS.toMillis(now - since.sinceNanos)
                                            > replaceAfterMs
                                    && !image.nodeOfDataDir(dir)
                                            .orElseThrow()
                                            .duty()
                                            .inMaintenance(nowMs);
                    if (since.failed || overdue) {
                        lost.add(dir);
                    }
                });
        givenUp.values().removeIf(move -> now - move.atNanos > SIZE_KEPT_NANOS);
        for (PlacementGroup group : image.placementGroups().values()) {
            group.replicaSet()
                    .move()
                    .map(move -> rooms.get(move.to().dataDir()))
                    .ifPresent(target -> watch(group, target));
            if (hasFitted(group)) {
                givenUp.remove(group.raftGroupId());
            }
        }
        Map<UUID, Long> leastBytes = new HashMap<>();
        givenUp.forEach(
                (group, move) ->
                        leastBytes.put(group, move.leastBytes(liveBytes.getOrDefault(group, 0L))));
        return new DiskSight(
                outInMap.keySet(),
                lost,
                maxReplicas,
                leastBytes,
                liveBytes,
                stalled.values().stream().flatMap(List::stream).collect(Collectors.toSet()),
                fill.isChanging(
                        liveBytes.values().stream().mapToLong(Long::longValue).sum(),
                        nanoTime.getAsLong()));
    }

    /** A move may finish although its target was full for a moment. */
    private boolean hasFitted(PlacementGroup group) {
        Begun last = begun.get(group.raftGroupId());
        return last != null
                && group.replicaSet().move().isEmpty()
                && group.replicaSet().replicas().contains(last.target);
    }

    /** Once a copy that did not fit is deleted, its disk would seem large enough again. */
    private void watch(PlacementGroup group, ClusterSight.Room target) {
        Begun first =
                begun.merge(
                        group.raftGroupId(),
                        new Begun(
                                group.replicaSet().version(),
                                group.replicaSet().move().orElseThrow().to(),
                                target.usedBytes()),
                        (before, now) -> before.version >= now.version ? before : now);
        if (target.low()) {
            // The plan knows only the least reserve. A node adds its write buffers to that.
            long reserveBytes = FreeSpace.leastReserveBytes(target.capacityBytes());
            givenUp.merge(
                    group.raftGroupId(),
                    new GivenUp(
                            target.usedBytes() - first.usedBytes,
                            Math.max(0, target.availableBytes() - reserveBytes),
                            nanoTime.getAsLong()),
                    GivenUp::followedBy);
        }
    }
}
