package io.mirach.ops.chaos.fault;

import io.mirach.admin.AdminClient;
import io.mirach.admin.StatusView;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.cluster.Network;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.workload.GatewayWorkload;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A leader half works, and stays so until it leads nothing and status names it. No request may wait
 * 10 s, and no recovery may be advised.
 *
 * @param code of the health check that must name the node
 */
@NullMarked
record HalfWorkingNode(String name, String description, String code, Trouble trouble)
        implements Fault {
    static final Duration LONGEST_WAIT = Duration.ofSeconds(10);
    private static final Duration NAMED_WITHIN = Duration.ofSeconds(30);
    // Longer than any request may wait.
    private static final Duration LASTS_AT_LEAST = Duration.ofSeconds(12);
    // Until then a node is neither suspected nor compared with. Its clock is this machine's.
    private static final long YOUNG_MS = 35_000;
    private static final Duration BEYOND_LONGEST_TERM = Duration.ofMinutes(16);

    enum Trouble {
        NO_CLIENT_NETWORK,
        CUT_FROM_GATEWAY,
        SLOW_LINK,
        LOSSY_LINK,
        PAUSES,
        FLAPPING,
        HUNG_READS
    }

    static List<Fault> all() {
        return List.of(
                suspect(
                        "client-link-down",
                        "a leader loses the client network, and still replicates",
                        Trouble.NO_CLIENT_NETWORK),
                new HalfWorkingNode(
                        "gateway-cut",
                        "the gateway cannot reach a leader; needs --workload bank or sqlite",
                        "NODE_UNREACHABLE",
                        Trouble.CUT_FROM_GATEWAY),
                suspect(
                        "lasting-slow-link",
                        "a leader sends 20 Mbit/s at most, until it leads nothing",
                        Trouble.SLOW_LINK),
                suspect(
                        "lasting-loss",
                        "a leader's network loses 10 % of the packets, until it leads nothing",
                        Trouble.LOSSY_LINK),
                suspect("pauses", "a leader stands still for 0.8 s of each second", Trouble.PAUSES),
                suspect(
                        "flapping",
                        "a leader stands still for 4 s in every 10 s",
                        Trouble.FLAPPING),
                new HalfWorkingNode(
                        "hung-reads",
                        "a leader's disk answers no reads",
                        "DISK_SLOW",
                        Trouble.HUNG_READS));
    }

    private static Fault suspect(String name, String description, Trouble trouble) {
        return new HalfWorkingNode(name, description, "NODE_SUSPECT", trouble);
    }

    @Override
    public Set<Gear> gear() {
        return trouble == Trouble.HUNG_READS ? Set.of(Gear.DISK_ERRORS) : Set.of();
    }

    @Override
    public Class<? extends Workload> needs() {
        return trouble == Trouble.CUT_FROM_GATEWAY ? GatewayWorkload.class : Workload.class;
    }

    @Override
    public Optional<String> unavailable(Cluster cluster) {
        return switch (trouble) {
            case NO_CLIENT_NETWORK, CUT_FROM_GATEWAY -> cluster.network().cannotCut();
            case SLOW_LINK, LOSSY_LINK -> cluster.network().cannotDegrade();
            case PAUSES, FLAPPING, HUNG_READS -> cluster.equipment().lacks(gear());
        };
    }

    @Override
    public Optional<Duration> longestWait() {
        return Optional.of(LONGEST_WAIT);
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        Cluster cluster = scene.cluster();
        awaitGrownUp(cluster);
        awaitEndOfEarlierTerms(cluster);
        cluster.awaitWhole();
        ClusterNode node = cluster.someLeader(scene.random());
        AdminClient witness =
                cluster.adminOf(cluster.nodes().get(node.number() % cluster.nodes().size()));
        long begun = scene.clock().nanoTime();
        Optional<Duration> relieved = Optional.empty();
        try {
            begin(cluster, node);
            for (Duration time = Duration.ZERO;
                    relieved.isEmpty() || time.compareTo(LASTS_AT_LEAST) < 0; ) {
                goOn(scene, node);
                time = Duration.ofNanos(scene.clock().nanoTime() - begun);
                if (relieved.isEmpty() && isRelieved(witness, node)) {
                    relieved = Optional.of(time);
                } else if (relieved.isEmpty() && time.compareTo(NAMED_WITHIN) > 0) {
                    throw new PromiseBrokenException(
                            "after %d s of %s, %s still leads or is not named: %s"
                                    .formatted(
                                            time.toSeconds(),
                                            name,
                                            node.name(),
                                            witness.status().reasons()));
                }
            }
        } finally {
            cluster.network().heal();
            node.healDisk();
        }
        return "%s %s, relieved and named within %d s"
                .formatted(name, node.name(), relieved.get().toSeconds());
    }

    private static void awaitGrownUp(Cluster cluster) throws InterruptedException {
        for (ClusterNode node : cluster.nodes()) {
            AdminClient itself = cluster.adminOf(node);
            cluster.await(
                    node.name() + " to be old enough for probation",
                    () -> System.currentTimeMillis() - itself.node().startedAtMs() >= YOUNG_MS);
        }
    }

    /**
     * One other node may still be on probation. With two, the limits in docs/internals/probation.md
     * apply: the victim leads everything and counts as busy, and its successors stand last in
     * elections.
     */
    private static void awaitEndOfEarlierTerms(Cluster cluster) throws InterruptedException {
        cluster.await(
                "all probations but one to end",
                BEYOND_LONGEST_TERM,
                () -> probations(cluster).size() <= 1,
                () -> probations(cluster).toString());
    }

    private static List<StatusView.Reason> probations(Cluster cluster) {
        return cluster.admin().status().reasons().stream()
                .filter(reason -> Set.of("NODE_SUSPECT", "DISK_SLOW").contains(reason.code()))
                .toList();
    }

    private void begin(Cluster cluster, ClusterNode node) {
        Network network = cluster.network();
        switch (trouble) {
            case NO_CLIENT_NETWORK -> {
                network.cutFromClients(node.number());
                cluster.nodes().stream()
                        .filter(other -> !other.equals(node))
                        .forEach(
                                other ->
                                        network.cut(
                                                node.number(),
                                                other.number(),
                                                Network.Plane.NATIVE));
            }
            case CUT_FROM_GATEWAY -> network.cutFromClients(node.number());
            case SLOW_LINK -> network.slowDown(node.number(), 20_000);
            case LOSSY_LINK -> network.losePackets(node.number(), 10);
            case HUNG_READS -> node.breakDisk("h", "");
            case PAUSES, FLAPPING -> {}
        }
    }

    private void goOn(Scene scene, ClusterNode node) throws InterruptedException {
        switch (trouble) {
            case PAUSES -> {
                for (int second = 0; second < 3; second++) {
                    standStill(scene, node, 800, 200);
                }
            }
            case FLAPPING -> standStill(scene, node, 4_000, 6_000);
            default -> scene.clock().pause(Duration.ofSeconds(1));
        }
    }

    private static void standStill(Scene scene, ClusterNode node, int stillMs, int runningMs)
            throws InterruptedException {
        node.pause();
        try {
            scene.clock().pause(Duration.ofMillis(stillMs));
        } finally {
            node.resume();
        }
        scene.clock().pause(Duration.ofMillis(runningMs));
    }

    private boolean isRelieved(AdminClient witness, ClusterNode node) {
        try {
            List<StatusView.Reason> reasons = witness.status().reasons();
            if (reasons.stream()
                    .map(StatusView.Reason::remedy)
                    .anyMatch(HalfWorkingNode::isDrastic)) {
                throw new PromiseBrokenException("a quorum lives, and status says " + reasons);
            }
            return reasons.stream()
                            .anyMatch(
                                    each ->
                                            each.code().equals(code)
                                                    && each.detail().contains(node.name()))
                    && witness.placementGroups().stream()
                            .allMatch(
                                    group ->
                                            group.leader()
                                                    .filter(leader -> !leader.equals(node.name()))
                                                    .isPresent());
        } catch (MirachException metaLeaderChanges) {
            return false;
        }
    }

    private static boolean isDrastic(String remedy) {
        return remedy.contains("recover") || remedy.contains("--force");
    }
}
