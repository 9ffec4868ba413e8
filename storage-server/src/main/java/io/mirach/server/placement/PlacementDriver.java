package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Says what is to be done next for nodes and groups, from the map and what is seen of the groups.
 * Pure.
 */
public final class PlacementDriver {
    /** A leader stays this long before it is moved: leadership must not chase a flapping node. */
    public static final long LEADER_REST_MS = 10_000;

    private PlacementDriver() {}

    /** Takes as long as a plan. */
    public static Prospect prospect(ClusterImage image, ClusterSight sight) {
        return new MovePlan(new Load(image, sight, GroupInSight.every(image, sight))).prospect();
    }

    /** Whether a group of such a pool would find a place now. */
    public static boolean canPlace(ClusterImage image, ClusterSight sight, Pool pool) {
        return !new ReplicaPlacement(new Load(image, sight, GroupInSight.every(image, sight)))
                .place(pool, 1)
                .isEmpty();
    }

    /** Steps that may be taken in any order and at the same time. */
    public static List<Step> plan(ClusterImage image, ClusterSight sight) {
        List<Step> steps = new ArrayList<>();
        image.nodes().values().stream()
                .filter(node -> node.duty().state() == NodeDuty.State.JOINING)
                .filter(node -> sight.arrived().contains(node.name()))
                .sorted(Comparator.comparing(StorageNode::name))
                .map(GroupStep.AdmitNode::new)
                .forEach(steps::add);
        image.placementGroups().values().stream()
                .filter(group -> group.state() == PlacementGroup.State.CREATING)
                .sorted(Comparator.comparing(PlacementGroup::id))
                .map(GroupStep.CreateGroup::new)
                .forEach(steps::add);
        steps.addAll(RecoveryPlan.steps(image, sight));
        List<GroupInSight> groups = GroupInSight.every(image, sight);
        Load load = new Load(image, sight, groups);
        MetaPlan.next(load).ifPresent(steps::add);
        GrowthPlan.next(load).ifPresent(steps::add);
        steps.addAll(new MovePlan(load).steps());
        steps.addAll(MemberPlan.steps(image, sight, groups));
        LeaderPlan.next(image, sight, groups)
                .ifPresentOrElse(steps::add, () -> steps.addAll(LeaderShares.steps(load)));
        return steps;
    }
}
