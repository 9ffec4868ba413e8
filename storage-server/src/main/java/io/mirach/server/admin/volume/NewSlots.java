package io.mirach.server.admin.volume;

import io.mirach.model.ClusterImage;
import io.mirach.model.GroupTable;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.observation.HeardDisks;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.placement.SlotAssignment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Chooses the placement groups of new volumes, on the meta leader. Thread-safe. */
public final class NewSlots {
    private final Supplier<ClusterImage> map;
    private final Supplier<Retirement> retirement;
    private final NodeObservations observations;
    private final Map<String, AtomicLong> turns = new ConcurrentHashMap<>();

    public NewSlots(
            Supplier<ClusterImage> map,
            Supplier<Retirement> retirement,
            NodeObservations observations) {
        this.retirement = retirement;
        this.map = map;
        this.observations = observations;
    }

    /** Fails with NO_SUCH_POOL or NOT_READY. */
    public List<PlacementGroupId> in(String pool) {
        ClusterImage image = map.get();
        Retirement going = retirement.get();
        if (Layout.of(image).pool(pool).isEmpty() || going.pools().contains(pool)) {
            throw new MirachException(ErrorCode.NO_SUCH_POOL, "there is no pool '" + pool + "'")
                    .withRemedy("mirach pool ls");
        }
        long turn = turns.computeIfAbsent(pool, name -> new AtomicLong()).getAndIncrement();
        Map<UUID, Long> liveOfDirs = new HashMap<>();
        for (PlacementGroup group : image.placementGroups().values()) {
            observations
                    .disks()
                    .liveBytes(group.raftGroupId())
                    .ifPresent(
                            bytes ->
                                    group.replicaSet()
                                            .replicas()
                                            .forEach(
                                                    replica ->
                                                            liveOfDirs.merge(
                                                                    replica.dataDir(),
                                                                    bytes,
                                                                    Long::sum)));
        }
        GroupTable staying = image.placementGroups();
        for (PlacementGroupId group : going.groups()) {
            staying = staying.without(group);
        }
        return SlotAssignment.forNewVolume(
                image.with(staying), pool, turn, group -> seen(group, liveOfDirs));
    }

    private SlotAssignment.Seen seen(PlacementGroup group, Map<UUID, Long> liveOfDirs) {
        HeardDisks disks = observations.disks();
        return new SlotAssignment.Seen(
                observations.unledMs(group.raftGroupId()),
                disks.liveBytes(group.raftGroupId()).orElse(0L),
                group.replicaSet().replicas().stream()
                        .flatMap(replica -> free(replica.dataDir(), liveOfDirs).stream())
                        .min(Double::compare)
                        .orElse(0.0));
    }

    private Optional<Double> free(UUID dir, Map<UUID, Long> liveOfDirs) {
        return observations
                .disks()
                .lastRoom(dir)
                .map(room -> room.free(liveOfDirs.getOrDefault(dir, room.usedBytes())));
    }
}
