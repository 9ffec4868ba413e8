package io.mirach.ops.chaos.fault;

import io.mirach.admin.DfView;
import io.mirach.admin.PgView;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.cluster.SmallDisk;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * Disks fill up with what is not Mirach's. Writes must be refused, and reads be right, until there
 * is room again; then writes go on by themselves. No node may end, and one that is killed must
 * start with no free byte.
 */
final class FullDisk implements Fault {
    // Less than what a node keeps back, and more than its logs and flushes take meanwhile.
    private static final int LEFT_MIB = 96;
    private static final long MIN_BALLAST_BYTES = 32 << 20;

    private final String name;
    private final String whose;
    private final IntUnaryOperator count;

    private FullDisk(String name, String whose, IntUnaryOperator count) {
        this.name = name;
        this.whose = whose;
        this.count = count;
    }

    static FullDisk ofOne() {
        return new FullDisk("full-disk", "a leader's disk is", all -> 1);
    }

    static FullDisk ofAll() {
        return new FullDisk("full-disk-all", "all disks are", all -> all);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return whose + " nearly full: writes are to be refused until there is room again";
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.SMALL_DISK);
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        Cluster cluster = scene.cluster();
        List<ClusterNode> victims = scene.someNodes(count);
        Set<String> names = victims.stream().map(ClusterNode::name).collect(Collectors.toSet());
        boolean restart = scene.random().nextBoolean();
        if (restart) {
            cluster.await(
                    names + " to have their ballast",
                    () -> victims.stream().allMatch(FullDisk::hasBallast));
        }
        try {
            holdFull(scene, victims);
            if (restart) {
                restartWithoutSpace(cluster, victims);
                holdFull(scene, victims);
            }
        } finally {
            victims.stream().map(ClusterNode::smallDisk).forEach(SmallDisk::unload);
        }
        cluster.await(
                names + " to have room again", () -> Collections.disjoint(full(cluster), names));
        awaitRefusals(scene, List.of());
        return "filled the disks of "
                + new TreeSet<>(names)
                + (restart ? ", which started with no free byte" : "");
    }

    private static void holdFull(Scene scene, List<ClusterNode> victims)
            throws InterruptedException {
        List<String> names = victims.stream().map(ClusterNode::name).toList();
        scene.cluster()
                .await(
                        names + " to say that they are full",
                        () -> {
                            keepFull(victims);
                            return full(scene.cluster()).containsAll(names);
                        });
        for (int rounds = 1 + scene.random().nextInt(6); rounds > 0; rounds--) {
            awaitRefusals(scene, victims);
            scene.pause(0, 500);
        }
    }

    private static boolean hasBallast(ClusterNode node) {
        return node.dataDir().resolve("mirach-ballast").toFile().length() >= MIN_BALLAST_BYTES;
    }

    private static void restartWithoutSpace(Cluster cluster, List<ClusterNode> victims)
            throws InterruptedException {
        for (ClusterNode victim : victims) {
            victim.kill();
            victim.smallDisk().exhaust();
            victim.start();
        }
        for (ClusterNode victim : victims) {
            cluster.awaitAnswer(victim);
        }
        cluster.awaitServing();
    }

    /** A node that runs short frees its garbage, which may be more than its reserve. */
    private static void keepFull(List<ClusterNode> victims) {
        victims.forEach(victim -> victim.smallDisk().leave(LEFT_MIB));
    }

    private static Set<String> full(Cluster cluster) {
        return cluster.admin().df().rows().stream()
                .filter(row -> row.fill() == DfView.Fill.FULL)
                .map(DfView.Row::node)
                .collect(Collectors.toSet());
    }

    /** Until writes are refused in exactly the groups with a replica on these nodes. */
    private static void awaitRefusals(Scene scene, List<ClusterNode> full)
            throws InterruptedException {
        Cluster cluster = scene.cluster();
        List<String> names = full.stream().map(ClusterNode::name).toList();
        Set<Integer> refusing = new TreeSet<>();
        cluster.await(
                "writes to be refused in exactly the groups on " + names,
                () -> {
                    keepFull(full);
                    refusing.clear();
                    refusing.addAll(scene.needed(RegistersWorkload.class).refusingGroups());
                    // Replicas may still be moving after an earlier fault.
                    return cluster.admin().placementGroups().stream()
                            .filter(group -> group.id() >= cluster.firstGroupInUse())
                            .allMatch(
                                    group -> isRight(group, names, refusing.contains(group.id())));
                },
                () -> "they are refused in " + refusing);
    }

    /** A replica that is still moving onto a full disk need not stop its group. */
    private static boolean isRight(PgView group, List<String> full, boolean refuses) {
        List<PgView.Member> there =
                group.members().stream().filter(member -> full.contains(member.node())).toList();
        return refuses ? !there.isEmpty() : there.stream().allMatch(PgView.Member::incoming);
    }
}
