package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.move.Retirement;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Placement groups and pools leave the map. Pure. */
@NullMarked
final class RetirementChanges {
    private RetirementChanges() {}

    static MetaTransition retire(
            MetaState state, ClusterImage image, List<PlacementGroupId> groups) {
        Retirement next = state.moves().retirement().with(groups, List.of());
        for (PlacementGroupId id : groups) {
            PlacementGroup group = image.placementGroups().get(id);
            if (group == null || next.groups().containsAll(groupsOf(image, group.poolName()))) {
                return MetaTransition.refuse(state, ErrorCode.CONFLICT, id + " cannot be retired");
            }
        }
        return to(state, image, next);
    }

    static MetaTransition removePool(MetaState state, ClusterImage image, String pool) {
        if (Layout.of(image).pool(pool).isEmpty()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.NO_SUCH_POOL,
                    "there is no pool '" + pool + "'",
                    "mirach pool ls");
        }
        if (pool.equals(Pool.DEFAULT)) {
            return MetaTransition.refuse(
                    state, ErrorCode.INVALID_ARGUMENT, "the default pool cannot be removed");
        }
        Set<PlacementGroupId> groups = groupsOf(image, pool);
        long volumes =
                image.volumes().values().stream()
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .filter(
                                volume ->
                                        volume.slots().stream().anyMatch(groups::contains)
                                                || state.moves()
                                                        .poolChangeOf(image, volume)
                                                        .filter(
                                                                change ->
                                                                        change.to().equals(pool)
                                                                                || change.from()
                                                                                        .equals(
                                                                                                pool))
                                                        .isPresent())
                        .count();
        if (volumes > 0) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "pool " + pool + " has volumes, in use, moving or in the trash: " + volumes,
                    "move or delete them; see 'mirach volume ls' and 'mirach trash ls'");
        }
        return withoutPoolIfEmpty(
                state, image, state.moves().retirement().with(groups, List.of(pool)), pool);
    }

    static MetaTransition removeGroup(
            MetaState state, ClusterImage image, MoveCommand.RemoveGroup order) {
        PlacementGroup group = image.placementGroups().get(order.group());
        if (group == null) {
            return MetaTransition.unchanged(state);
        }
        Retirement retirement = state.moves().retirement();
        if (!retirement.groups().contains(group.id())
                || !group.raftGroupId().equals(order.raftGroupId())
                || image.volumes().slotsIn(group.id()) > 0
                || state.moves().underWay().values().stream()
                        .anyMatch(move -> move.groups().contains(group.id()))
                || RecoveryHold.of(state).covers(group.id())) {
            return MetaTransition.refuse(
                    state, ErrorCode.CONFLICT, group.id() + " is still needed");
        }
        return withoutPoolIfEmpty(
                state,
                image.with(image.placementGroups().without(group.id())),
                retirement.without(group),
                group.poolName());
    }

    private static MetaTransition withoutPoolIfEmpty(
            MetaState state, ClusterImage image, Retirement retirement, String pool) {
        if (!retirement.pools().contains(pool) || !groupsOf(image, pool).isEmpty()) {
            return to(state, image, retirement);
        }
        Layout layout = Layout.of(image);
        return to(
                state,
                ImageEdit.put(
                        image,
                        new Layout(
                                ClusterImage.shared(layout.pools()).minus(pool),
                                layout.levelling())),
                retirement.withoutPool(pool));
    }

    private static MetaTransition to(MetaState state, ClusterImage image, Retirement next) {
        return next.equals(state.moves().retirement()) && state.image().orElseThrow().equals(image)
                ? MetaTransition.unchanged(state)
                : MoveChanges.to(state, image, state.moves().with(next));
    }

    private static Set<PlacementGroupId> groupsOf(ClusterImage image, String pool) {
        return image.placementGroups().values().stream()
                .filter(group -> group.poolName().equals(pool))
                .map(PlacementGroup::id)
                .collect(Collectors.toSet());
    }
}
