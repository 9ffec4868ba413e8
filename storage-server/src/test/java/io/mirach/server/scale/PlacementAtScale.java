package io.mirach.server.scale;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.placement.SimulatedCluster;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;

/** The plan for 100 nodes of 12 disks. See bench/scale. */
public final class PlacementAtScale {
    private static final long DISK_BYTES = 8L << 40;
    private static final int PLANS = 15;

    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private final int zones;
    private int nodes;

    private PlacementAtScale(int zones) {
        this.zones = zones;
    }

    public static void main(String[] arguments) {
        new PlacementAtScale(1).run();
        new PlacementAtScale(3).run();
    }

    private StorageNode add() {
        int number = nodes++;
        return cluster.add(
                "zone-" + number % zones,
                "rack-" + number % 12,
                Pool.DEFAULT_CLASS,
                LongStream.generate(() -> DISK_BYTES).limit(12).toArray());
    }

    private void run() {
        while (nodes < 100) {
            add();
        }
        cluster.form(Optional.empty());
        cluster.fill(DISK_BYTES * 6 / 10 / 8, 0.3);
        cluster.settle();
        System.out.printf(
                "%d nodes in %d zones, %d groups%n",
                nodes, zones, cluster.image().placementGroups().size());
        time("at rest");
        loseDisk();
        addNode();
        while (nodes < 120) {
            add();
        }
        time("with 19 further nodes");
    }

    private void loseDisk() {
        UUID lost =
                cluster.image().placementGroups().get(new PlacementGroupId(1)).preferredLeader();
        cluster.failed.add(lost);
        time("with a lost disk");
        System.out.printf(
                "  its %d replicas go to %d disks%n",
                cluster.image()
                        .replicaSets()
                        .filter(set -> set.ofDataDir(lost).isPresent())
                        .count(),
                cluster.planned(GroupStep.MoveReplica.class).stream()
                        .map(GroupStep.MoveReplica::move)
                        .filter(move -> move.from().dataDir().equals(lost))
                        .map(ReplicaMove::to)
                        .distinct()
                        .count());
        cluster.failed.clear();
    }

    private void addNode() {
        StorageNode added = add();
        time("with a new node");
        cluster.movedBytes = 0;
        cluster.settle();
        Map<UUID, Long> held = cluster.bytesOfDirs();
        DoubleSummaryStatistics all =
                held.values().stream().mapToDouble(bytes -> bytes).summaryStatistics();
        double got = added.dataDirs().stream().mapToLong(dir -> held.get(dir.id())).sum();
        System.out.printf(
                "  moved: %.2f of what it got, %.2f of its share; disks hold %.2f to %.2f of the mean%n",
                cluster.movedBytes / got,
                cluster.movedBytes / (all.getSum() / nodes),
                all.getMin() / all.getAverage(),
                all.getMax() / all.getAverage());
    }

    private void time(String when) {
        ClusterSight sight = cluster.sight();
        long[] ms = new long[PLANS];
        for (int i = 0; i < PLANS; i++) {
            long begun = System.nanoTime();
            PlacementDriver.plan(cluster.image(), sight);
            ms[i] = (System.nanoTime() - begun) / 1_000_000;
        }
        Arrays.sort(ms);
        System.out.printf(
                "  a plan %s: median %d ms, longest %d ms%n", when, ms[PLANS / 2], ms[PLANS - 1]);
    }
}
