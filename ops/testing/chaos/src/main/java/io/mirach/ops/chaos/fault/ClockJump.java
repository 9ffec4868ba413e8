package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.workload.DatedVolumes;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Wall clocks are set, and some seconds later set right again. Nothing may expire by that,
 * schedules must go on, and the status must tell.
 */
record ClockJump(String name, String whose, Victims victims) implements Fault {
    private static final int YEAR = 86_400 * 400;
    // Only a year reaches the deadlines, so it is drawn most often.
    private static final int[] OFFSETS_SECONDS = {
        -YEAR, -YEAR, -3_600, -2, 2, 3_600, YEAR, YEAR, YEAR
    };
    private static final int UNNOTICED_SECONDS = 2;

    interface Victims {
        List<ClusterNode> in(Scene scene) throws InterruptedException;
    }

    static Fault ofLeader() {
        return new ClockJump("clock-jump", "a leader's", scene -> scene.someNodes(all -> 1));
    }

    static Fault ofMetaLeader() {
        return new ClockJump(
                "clock-jump-meta",
                "the meta leader's",
                scene -> List.of(scene.cluster().awaitLeader(0)));
    }

    static Fault ofAll() {
        return new ClockJump("clock-jump-all", "every node's", scene -> scene.cluster().nodes());
    }

    @Override
    public String description() {
        return whose + " wall clock jumps by 2 s to 400 days, either way, and back";
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.WALL_CLOCK);
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        DatedVolumes dated = new DatedVolumes(scene.cluster());
        dated.begin();
        List<ClusterNode> nodes = victims.in(scene);
        int offset = OFFSETS_SECONDS[scene.random().nextInt(OFFSETS_SECONDS.length)];
        nodes.forEach(node -> node.setWallClock(offset));
        try {
            awaitWarning(scene.cluster(), Math.abs(offset) > UNNOTICED_SECONDS);
            dated.check();
            dated.setDeadlines();
        } finally {
            nodes.forEach(node -> node.setWallClock(0));
        }
        awaitWarning(scene.cluster(), false);
        dated.check();
        dated.end();
        return "set the clock of "
                + nodes.stream().map(ClusterNode::name).collect(Collectors.joining(", "))
                + " by "
                + offset
                + " s";
    }

    private static void awaitWarning(Cluster cluster, boolean expected)
            throws InterruptedException {
        cluster.await(
                expected ? "a warning of clocks" : "no warning of clocks",
                () ->
                        expected
                                == cluster.admin().status().reasons().stream()
                                        .anyMatch(
                                                reason ->
                                                        Set.of("CLOCK_DIFFERS", "EXPIRY_PAUSED")
                                                                .contains(reason.code())));
    }
}
