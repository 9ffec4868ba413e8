package io.mirach.server.admin.volume;

import io.mirach.model.ClusterImage;
import io.mirach.model.GroupTable;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Stripes;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.HeardDisks;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.placement.SlotAssignment;
import io.mirach.server.placement.Widths;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Chooses the placement groups of new volumes, on the meta leader. Thread-safe. */
public final class NewSlots {
    private static final long PENDING_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MAX_PENDING = 256;

    /**
     * A volume that is to be created.
     *
     * @param stripes its own setting
     * @param near a node
     */
    public record Request(
            String name, String pool, long sizeBytes, int stripes, Optional<String> near) {}

    private record Pending(Request request, List<PlacementGroupId> slots, long atNanos) {}

    private final Supplier<MetaState> meta;
    private final NodeObservations observations;
    private final Map<String, Long> turns = new HashMap<>();
    // Choices that the map does not show yet. Else concurrent creations would all take one group.
    private final Deque<Pending> pending = new ArrayDeque<>();

    public NewSlots(Supplier<MetaState> meta, NodeObservations observations) {
        this.meta = meta;
        this.observations = observations;
    }

    /** Fails with NO_SUCH_POOL, NO_SUCH_NODE or NOT_READY. */
    public synchronized List<PlacementGroupId> choose(Request request) {
        MetaState state = meta.get();
        ClusterImage image = state.image().orElseThrow();
        Retirement going = state.moves().retirement();
        String pool = request.pool();
        if (Layout.of(image).pool(pool).isEmpty() || going.pools().contains(pool)) {
            throw new MirachException(ErrorCode.NO_SUCH_POOL, "there is no pool '" + pool + "'")
                    .withRemedy("mirach pool ls");
        }
        if (request.near().isPresent() && !image.nodes().containsKey(request.near().get())) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_NODE,
                            "there is no node '" + request.near().get() + "'")
                    .withRemedy("mirach node ls");
        }
        GroupTable staying = image.placementGroups();
        for (PlacementGroupId group : going.groups()) {
            staying = staying.without(group);
        }
        long now = Scheduler.nanoTime();
        pending.removeIf(
                each ->
                        now - each.atNanos() > PENDING_NANOS
                                || each.request().name().equals(request.name())
                                || image.volumes().holderOf(each.request().name()).isPresent());
        var wish =
                new SlotAssignment.Wish(
                        pool,
                        request.sizeBytes(),
                        new Widths(state, pool)
                                .ofNew(
                                        request.sizeBytes(),
                                        request.stripes(),
                                        observations.disks()::lastRoom),
                        request.stripes() != Stripes.AUTO,
                        request.near());
        Map<UUID, Long> liveOfDirs = liveOfDirs(image);
        List<PlacementGroupId> slots =
                SlotAssignment.forNewVolume(
                        image.with(staying),
                        wish,
                        turns.merge(pool, 1L, Long::sum) - 1,
                        coming(),
                        group -> seen(group, liveOfDirs));
        pending.add(new Pending(request, slots, now));
        if (pending.size() > MAX_PENDING) {
            pending.remove();
        }
        return slots;
    }

    private Map<PlacementGroupId, SlotAssignment.Coming> coming() {
        Map<PlacementGroupId, SlotAssignment.Coming> coming = new HashMap<>();
        for (Pending each : pending) {
            var slot = new SlotAssignment.Coming(1, each.request().sizeBytes() / Slot.COUNT);
            each.slots().forEach(group -> coming.merge(group, slot, SlotAssignment.Coming::plus));
        }
        return coming;
    }

    private Map<UUID, Long> liveOfDirs(ClusterImage image) {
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
        return liveOfDirs;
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
