package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A group, and what is seen of it.
 *
 * @param isWhole whether its members are those of the map, up, current and proven, and nothing
 *     changes
 */
record GroupInSight(
        GroupStep.Group group,
        Pool pool,
        PlacementGroup.State state,
        ReplicaSet replicaSet,
        Optional<LeaderView> leader,
        Proofs proofs,
        boolean isWhole) {
    /** The meta group is in no pool, and spreads as the first one does. */
    static final Pool META_RULES = Pool.first(Pool.DEFAULT_CLASS, Optional.empty());

    private static GroupInSight judged(
            GroupStep.Group group,
            Pool pool,
            PlacementGroup.State state,
            ReplicaSet replicaSet,
            Optional<LeaderView> leader,
            Proofs proofs) {
        return new GroupInSight(
                group,
                pool,
                state,
                replicaSet,
                leader,
                proofs,
                isWhole(replicaSet, leader, proofs));
    }

    /** The meta group, then the placement groups by number. */
    static List<GroupInSight> every(ClusterImage image, ClusterSight sight) {
        List<GroupInSight> groups = new ArrayList<>();
        groups.add(
                GroupInSight.judged(
                        GroupStep.Group.meta(image),
                        META_RULES,
                        PlacementGroup.State.ACTIVE,
                        image.metaReplicas(),
                        sight.meta(),
                        Proofs.NONE));
        Layout layout = Layout.of(image);
        image.placementGroups().values().stream()
                .sorted(Comparator.comparing(PlacementGroup::id))
                .map(
                        group ->
                                GroupInSight.judged(
                                        GroupStep.Group.of(group),
                                        layout.poolOf(group),
                                        group.state(),
                                        group.replicaSet(),
                                        sight.leaderOf(group)
                                                .filter(
                                                        any ->
                                                                group.state()
                                                                        != PlacementGroup.State
                                                                                .RECOVERING),
                                        Proofs.of(group)))
                .forEach(groups::add);
        return groups;
    }

    /** Those that were created, or at least on so many members that they have a leader. */
    static List<GroupInSight> created(ClusterImage image, ClusterSight sight) {
        return every(image, sight).stream()
                .filter(
                        group ->
                                group.state == PlacementGroup.State.ACTIVE
                                        || group.leader.isPresent())
                .toList();
    }

    boolean isMeta() {
        return group.placementGroup().isEmpty();
    }

    /** A member that never creates its replica is replaced as any other, once there is a leader. */
    boolean isNew() {
        return state == PlacementGroup.State.CREATING;
    }

    /** The leader's view, if it says who the members are. */
    Optional<LeaderView> known() {
        return leader.filter(view -> !view.members().voters().isEmpty());
    }

    static boolean isWhole(ReplicaSet set, Optional<LeaderView> leader, Proofs proofs) {
        if (set.move().isPresent() || leader.isEmpty()) {
            return false;
        }
        LeaderView.Members members = leader.get().members();
        return members.learners().isEmpty()
                && members.voters().size() == set.replicas().size()
                && set.replicas().stream()
                        .map(Replica::dataDir)
                        .allMatch(
                                dir ->
                                        members.voters().contains(dir)
                                                && leader.get().isUseful(dir)
                                                && !proofs.unproven(dir));
    }
}
