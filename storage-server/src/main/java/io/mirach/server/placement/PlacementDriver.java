package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Says what is to be done next for nodes and groups, from the map and what is seen of the groups.
 * Pure.
 */
public final class PlacementDriver {
    /** A leader stays this long before it is moved: leadership must not chase a flapping node. */
    public static final long LEADER_REST_MS = 10_000;

    private PlacementDriver() {}

    /** The data dirs with a replica that has to leave and finds no place, each with the reason. */
    public static Map<UUID, String> stuck(ClusterImage image, ClusterSight sight) {
        return MovePlan.stuck(image, sight);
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
        steps.addAll(MovePlan.steps(image, sight));
        steps.addAll(MemberPlan.steps(image, sight));
        LeaderPlan.next(image, sight).ifPresent(steps::add);
        return steps;
    }
}
