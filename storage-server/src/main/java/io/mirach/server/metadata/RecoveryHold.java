package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * What predates a recovery that the operator has not ended. Such a volume may have lost writes, so
 * its snapshots do not expire and its backups are paused. Only the meta leader's plans consult the
 * hold: it is not stored, and needs no level.
 *
 * @param generation of the recovered meta group, below which all older ids lie; 0 if none is open
 * @param recoveredAtMs of the placement groups whose recovery is open
 */
public record RecoveryHold(
        long generation,
        Map<PlacementGroupId, Long> recoveredAtMs,
        Map<VolumeId, SlotMoves.Interrupted> interrupted) {
    public static final RecoveryHold NONE =
            new RecoveryHold(MetaGeneration.FIRST, Map.of(), Map.of());

    private static final long UNORDERED = Long.MAX_VALUE;

    public RecoveryHold {
        recoveredAtMs = Map.copyOf(recoveredAtMs);
    }

    public static RecoveryHold of(MetaState state) {
        return of(state.image().orElseThrow(), state.recovery(), state.moves());
    }

    public static RecoveryHold of(
            ClusterImage image, Optional<MetaRecovery> ofMeta, SlotMoves moves) {
        Map<PlacementGroupId, Long> open = new HashMap<>();
        for (PlacementGroup group : image.placementGroups().values()) {
            group.recovery()
                    .filter(recovery -> !recovery.discards())
                    .ifPresent(recovery -> open.put(group.id(), recovery.orderedAtMs()));
        }
        return new RecoveryHold(
                ofMeta.filter(MetaRecovery::awaitsCheck).isPresent()
                        ? MetaGeneration.of(image.metaGroupId())
                        : MetaGeneration.FIRST,
                open,
                moves.interrupted());
    }

    /** Adds the groups without a leader: an outage may outlast retention, and end in a recovery. */
    public RecoveryHold withOutages(ClusterImage image, Set<PlacementGroupId> withLeader) {
        return with(
                image.placementGroups().keySet().stream()
                        .filter(group -> !withLeader.contains(group))
                        .toList());
    }

    /** Adds groups that nobody has recovered, with all that they hold. */
    public RecoveryHold with(List<PlacementGroupId> groups) {
        Map<PlacementGroupId, Long> all = new HashMap<>(recoveredAtMs);
        groups.forEach(group -> all.put(group, UNORDERED));
        return new RecoveryHold(generation, all, interrupted);
    }

    /** Whether a group may hold blocks that the operator has yet to give up. */
    public boolean covers(PlacementGroupId group) {
        return generation != MetaGeneration.FIRST || recoveredAtMs.containsKey(group);
    }

    public boolean covers(Volume volume) {
        return covers(volume, volume.id().value(), volume.createdAtMs());
    }

    public boolean covers(Volume volume, Snapshot snapshot) {
        return covers(volume, snapshot.id(), snapshot.createdAtMs());
    }

    private boolean covers(Volume volume, long id, long createdAtMs) {
        return id < generation
                || (!recoveredAtMs.isEmpty()
                        && recoveredSince(volume, createdAtMs).findAny().isPresent());
    }

    private Stream<PlacementGroupId> recoveredSince(Volume volume, long sinceMs) {
        return Stream.concat(
                        volume.slots().stream(),
                        Stream.ofNullable(interrupted.get(volume.id()))
                                .flatMap(move -> move.groups().stream()))
                .filter(group -> recoveredAtMs.getOrDefault(group, Long.MIN_VALUE) >= sinceMs);
    }

    /**
     * Whether to keep a Raft group's replicas that the map does not name. A recovery of the meta
     * group sets the version of each replica set to the generation. So another version shows that
     * the recovered map has placed that group itself, as it has the new meta group.
     */
    public boolean keepsReplicas(
            ClusterImage image, Optional<PlacementGroupId> id, UUID raftGroupId) {
        return generation != MetaGeneration.FIRST
                && id.map(image.placementGroups()::get)
                        .filter(
                                group ->
                                        group.replicaSet().version() == generation
                                                || !group.raftGroupId().equals(raftGroupId))
                        .isPresent();
    }

    /** The commands that release a volume. */
    public String commandsToEnd(Volume volume) {
        List<String> commands = new ArrayList<>();
        if (volume.id().value() < generation) {
            commands.add("mirach cluster recover --discard-old");
        }
        List<PlacementGroupId> groups =
                recoveredSince(volume, volume.createdAtMs()).distinct().toList();
        // 'all' means only the recovered groups.
        Optional<PlacementGroupId> named =
                groups.stream()
                        .filter(
                                group ->
                                        groups.size() == 1
                                                || recoveredAtMs.getOrDefault(group, 0L)
                                                        == UNORDERED)
                        .findFirst();
        if (!groups.isEmpty()) {
            commands.add(
                    "mirach pg recover "
                            + named.map(group -> "pg" + group.value()).orElse("all")
                            + " --discard-old");
        }
        return String.join("; ", commands);
    }
}
