package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.ZonedPool;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The most that a {@link ZonedPool} may lose is killed, and the workload must go on without it. */
final class Outage implements Fault {
    private final boolean wholeZone;

    private Outage(boolean wholeZone) {
        this.wholeZone = wholeZone;
    }

    static Outage ofZone() {
        return new Outage(true);
    }

    static Outage ofTwoNodes() {
        return new Outage(false);
    }

    @Override
    public String name() {
        return wholeZone ? "lose-zone" : "lose-two";
    }

    @Override
    public String description() {
        return "kill -9 of a leader and "
                + (wholeZone ? "its zone" : "another node")
                + "; clients must be served without them";
    }

    @Override
    public Optional<String> unavailable(Cluster cluster) {
        return cluster.isZoned() ? Optional.empty() : Optional.of("it needs --replicas 5");
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        scene.cluster().awaitWhole();
        List<ClusterNode> victims = wholeZone ? someZone(scene) : scene.someNodes(all -> 2);
        for (ClusterNode victim : victims) {
            victim.beginKill();
        }
        for (ClusterNode victim : victims) {
            victim.kill();
        }
        try {
            scene.workload().confirmAll();
            // That may have confirmed writes from before the loss.
            scene.workload().confirmAll();
        } finally {
            victims.forEach(ClusterNode::start);
        }
        for (ClusterNode victim : victims) {
            scene.cluster().awaitAnswer(victim);
        }
        return "served without "
                + victims.stream().map(ClusterNode::name).collect(Collectors.joining(", "));
    }

    private static List<ClusterNode> someZone(Scene scene) throws InterruptedException {
        String zone = ZonedPool.zoneOf(scene.cluster().someLeader(scene.random()));
        return scene.cluster().nodes().stream()
                .filter(node -> ZonedPool.zoneOf(node).equals(zone))
                .toList();
    }
}
