package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.util.Optional;
import java.util.Set;

/**
 * All look-ups of names take long or fail, and a leader's connections break, so that they are to be
 * made again. The others must go on taking writes, though the names stay slow.
 */
final class SlowNames implements Fault {
    @Override
    public String name() {
        return "slow-dns";
    }

    @Override
    public String description() {
        return "look-ups of names take 5 to 30 s, or fail, while a leader has to connect again";
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.HOST_NAMES);
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public boolean suitsMoves() {
        return true;
    }

    @Override
    public Optional<String> unavailable(Cluster cluster) {
        return cluster.network().cannotCut().or(() -> cluster.equipment().lacks(gear()));
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        Cluster cluster = scene.cluster();
        ClusterNode leader = cluster.someLeader(scene.random());
        int delayMs = 5_000 + scene.random().nextInt(25_000);
        String how = scene.random().nextInt(3) == 0 ? "0 fail" : Integer.toString(delayMs);
        cluster.nodes().forEach(node -> node.slowDownLookups(how));
        try {
            try {
                CutOffLeader.bothWays().cut(cluster, leader);
                // Longer than a connection without answers is kept.
                scene.pause(4_000, 6_000);
            } finally {
                cluster.network().heal();
            }
            scene.workload().confirmAll();
            scene.pause(1_000, 5_000);
            scene.workload().confirmAll();
        } finally {
            cluster.nodes().forEach(ClusterNode::healLookups);
        }
        return "had look-ups "
                + (how.endsWith("fail") ? "fail" : "take " + delayMs + " ms")
                + ", and broke the connections of "
                + leader.name();
    }
}
