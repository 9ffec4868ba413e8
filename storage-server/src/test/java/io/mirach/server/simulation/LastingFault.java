package io.mirach.server.simulation;

import io.mirach.admin.StatusView;
import io.mirach.model.PlacementGroup;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One node of a whole cluster half works, and stays so. It must lose its groups and be named, and
 * nobody may be told to recover anything.
 */
record LastingFault(SimulatedCluster cluster) {
    // Nodes are not suspected before that age.
    private static final long GROWN_UP_NANOS = 31 * World.SECOND;

    void strike() {
        World world = cluster.world;
        world.pause(GROWN_UP_NANOS);
        List<SimulatedNode> leaders =
                cluster.serving().stream().filter(node -> !ledBy(node).isEmpty()).toList();
        SimulatedNode victim = world.oneOf(leaders);
        boolean mute = world.chance(0.5);
        world.trace((mute ? "mutes " : "slows ") + victim.name());
        cluster.network.mute(Optional.of(victim.process().name()).filter(any -> mute));
        cluster.network.slowDown(Optional.of(victim.process().name()).filter(any -> !mute));

        boolean named = false;
        for (int second = 1; second <= (mute ? 9 : 20); second++) {
            world.pause(World.SECOND);
            named |= isNamed(victim);
        }
        world.check(ledBy(victim).isEmpty(), () -> victim.name() + " still leads " + ledBy(victim));
        world.check(named, () -> victim.name() + " half works, and status does not say so");

        cluster.network.mute(Optional.empty());
        cluster.network.slowDown(Optional.empty());
    }

    private boolean isNamed(SimulatedNode victim) {
        List<StatusView.Reason> reasons = new ArrayList<>();
        cluster.order("status", api -> reasons.addAll(api.status().status().reasons()));
        cluster.world.check(
                reasons.stream().noneMatch(reason -> reason.code().equals("PG_NO_LEADER")),
                () -> "all quorums live, and status says " + reasons);
        return reasons.stream().anyMatch(reason -> names(reason, victim));
    }

    private static boolean names(StatusView.Reason reason, SimulatedNode node) {
        return reason.code().equals("NODE_SUSPECT")
                && reason.detail().startsWith("node " + node.name() + " ");
    }

    private List<String> ledBy(SimulatedNode node) {
        return Stream.concat(
                        Stream.of(cluster.map().metaGroupId()),
                        cluster.map().placementGroups().values().stream()
                                .map(PlacementGroup::raftGroupId))
                .flatMap(id -> cluster.raft.group(id).stream())
                .filter(group -> group.leader().filter(node.disks()::contains).isPresent())
                .map((FakeGroup group) -> group.id.toString())
                .toList();
    }
}
