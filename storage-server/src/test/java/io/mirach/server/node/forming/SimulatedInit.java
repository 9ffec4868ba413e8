package io.mirach.server.node.forming;

import io.mirach.admin.NodeView;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.node.SimulatedNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/** Does what {@link ClusterInit} does by HTTP. */
public final class SimulatedInit {
    private SimulatedInit() {}

    public static void form(List<SimulatedNode> nodes, int placementGroups, int level) {
        Map<String, NodeView> views = new LinkedHashMap<>();
        nodes.forEach(node -> views.put(node.name(), ofLevel(node.view(), level)));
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

    /** As a node of an older release describes itself. */
    private static NodeView ofLevel(NodeView view, int level) {
        return new NodeView(
                view.name(),
                view.version(),
                view.initialised(),
                view.clusterId(),
                view.nativeAddress(),
                view.httpAddress(),
                view.zone(),
                view.rack(),
                view.labels(),
                view.dataDirs(),
                view.startedAtMs(),
                OptionalInt.of(level),
                view.maxReplicas());
    }
}
