package io.mirach.server.metadata.move;

import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * All that the meta group knows of moves. It lies beside the map: clients need only the slots.
 *
 * @param begun whether any group may have a placement version
 * @param underWay by the root of their family
 * @param interrupted the volumes whose move a recovery of one of its groups has ended, until that
 *     recovery is ended too
 */
public record SlotMoves(
        boolean begun,
        PMap<VolumeId, SlotMove> underWay,
        PMap<VolumeId, PoolChange> poolChanges,
        PMap<VolumeId, Interrupted> interrupted,
        Retirement retirement) {
    public static final SlotMoves NONE =
            new SlotMoves(
                    false, TreePMap.empty(), TreePMap.empty(), TreePMap.empty(), Retirement.NONE);

    /** A volume may have lost writes in these groups, even if it has no slots there now. */
    public record Interrupted(VolumeId volume, List<PlacementGroupId> groups) {}

    public SlotMoves with(SlotMove move) {
        return new SlotMoves(
                true, underWay.plus(move.root(), move), poolChanges, interrupted, retirement);
    }

    public SlotMoves withoutMove(VolumeId root) {
        return new SlotMoves(begun, underWay.minus(root), poolChanges, interrupted, retirement);
    }

    public SlotMoves with(PoolChange change) {
        return new SlotMoves(
                begun,
                underWay,
                poolChanges.plus(change.volume(), change),
                interrupted,
                retirement);
    }

    public SlotMoves withoutPoolChange(VolumeId volume) {
        return new SlotMoves(begun, underWay, poolChanges.minus(volume), interrupted, retirement);
    }

    public SlotMoves withInterrupted(PMap<VolumeId, Interrupted> next) {
        return new SlotMoves(begun, underWay, poolChanges, next, retirement);
    }

    public SlotMoves with(Retirement next) {
        return new SlotMoves(begun, underWay, poolChanges, interrupted, next);
    }

    /** The move of a volume's family. */
    public Optional<SlotMove> moveOf(ClusterImage image, Volume volume) {
        return underWay.isEmpty() ? Optional.empty() : nearest(underWay, image, volume);
    }

    /** The change that takes a volume to another pool: its own, or an ancestor's. */
    public Optional<PoolChange> poolChangeOf(ClusterImage image, Volume volume) {
        return poolChanges.isEmpty() ? Optional.empty() : nearest(poolChanges, image, volume);
    }

    private static <T> Optional<T> nearest(
            Map<VolumeId, T> table, ClusterImage image, Volume volume) {
        return Stream.iterate(
                        volume,
                        Objects::nonNull,
                        each ->
                                each.origin()
                                        .map(Origin::volume)
                                        .flatMap(image.volumes()::find)
                                        .orElse(null))
                .flatMap(each -> Stream.ofNullable(table.get(each.id())))
                .findFirst();
    }

    /** The groups that get a volume's orders. */
    public Set<PlacementGroupId> groupsOf(ClusterImage image, Volume volume) {
        Set<PlacementGroupId> groups = new LinkedHashSet<>(volume.slots());
        moveOf(image, volume)
                .filter(move -> move.phase().isShared())
                .ifPresent(move -> groups.addAll(move.groups()));
        return groups;
    }

    /** The groups that can take part in no further move. */
    public Set<PlacementGroupId> busyGroups() {
        return underWay.values().stream()
                .filter(move -> move.phase() != SlotMove.Phase.DIFFERS)
                .flatMap(move -> move.groups().stream())
                .collect(Collectors.toSet());
    }

    /** A volume and all that rests on it, parents first. */
    public static List<Volume> family(ClusterImage image, VolumeId root) {
        List<Volume> family = new ArrayList<>(image.volumes().find(root).stream().toList());
        for (int i = 0; i < family.size(); i++) {
            image.clonesOf(family.get(i).id()).forEach(family::add);
        }
        return family;
    }
}
