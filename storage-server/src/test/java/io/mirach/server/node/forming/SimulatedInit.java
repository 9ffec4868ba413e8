package io.mirach.server.node.forming;

import io.mirach.admin.NodeView;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.node.SimulatedNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Does what {@link ClusterInit} does by HTTP. */
public final class SimulatedInit {
    private SimulatedInit() {}

    public static void form(List<SimulatedNode> nodes, int placementGroups) {
        Map<String, NodeView> views = new LinkedHashMap<>();
        nodes.forEach(node -> views.put(node.name(), node.view()));
        InitPlan plan =
                InitPlanner.plan(
                        views,
                        nodes.get(0).name(),
                        placementGroups,
                        Scheduler.randomId(),
                        Scheduler::randomId);
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).initialise(plan.nodes().get(i).request());
        }
        nodes.get(0).form(plan.form());
    }
}
