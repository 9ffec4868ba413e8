package io.mirach.ops.chaos.fault;

import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.PgView;
import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.model.PlacementGroupId;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * The files of a stopped node's store are damaged. Then it leads, so that clients ask it for what
 * is damaged: nothing of that may be served. It must be repaired, or the replica made anew.
 */
final class DamagedStore {
    private static final Duration MAINTENANCE = Duration.ofMinutes(5);
    // Then only the store has the cold blocks of a group.
    private static final long BEYOND_LOG_BYTES = 48 << 20;
    private static final Duration LEAD_LIMIT = Duration.ofSeconds(30);
    private static final Duration REPAIR_LIMIT = Duration.ofMinutes(2);
    private static final Duration LOOK_INTERVAL = Duration.ofMillis(200);

    /** What is done to the files. */
    interface Damage {
        /**
         * @param store the folder with these files, which nobody has open
         * @return the cold blocks that cannot be read right any more
         */
        Set<Long> strike(Path store);

        /** Ends what is left of it once the replicas are repaired. */
        void undo();
    }

    private final Fault.Scene scene;
    private final Cluster cluster;
    private final ClusterNode victim;
    // Groups of which the victim was seen to know that its replica is not intact, or was not.
    private final Set<Integer> noticed = new TreeSet<>();
    // Groups of which it was seen to have no replica. One that moves away is deleted unread.
    private final Set<Integer> elsewhere = new TreeSet<>();
    private final Set<String> lostBefore;

    DamagedStore(Fault.Scene scene, ClusterNode victim) {
        this.scene = scene;
        this.cluster = scene.cluster();
        this.victim = victim;
        this.lostBefore = victim.lostReplicas();
    }

    /** Does the damage, has clients read what is damaged, and waits until all is well again. */
    String strike(Damage damage) throws InterruptedException {
        int group = cluster.someGroup(scene.random()).id();
        scene.needed(RegistersWorkload.class).fill(new PlacementGroupId(group), BEYOND_LOG_BYTES);
        victim.stop();
        Set<Long> blocks = damage.strike(victim.dataDir().resolve("store"));
        String what = damage + " of " + victim.name();
        victim.start();
        cluster.awaitAnswer(victim);
        lead();
        scene.workload().confirmAll();
        awaitEqual();
        damage.undo();
        awaitEqual();
        requireNoticed(blocks, what);
        return what + "; noticed in placement groups " + noticed;
    }

    /** Has all others hand their leaderships over, as for a maintenance. */
    private void lead() throws InterruptedException {
        List<ClusterNode> others = cluster.nodes().stream().filter(node -> node != victim).toList();
        for (ClusterNode other : others) {
            maintain(other, MAINTENANCE.toMillis());
        }
        // Who has a slow disk, as the others see it, is given none: then it goes on without.
        long begun = scene.clock().nanoTime();
        cluster.await(
                victim.name() + " to lead what it is not known to hold damaged",
                () -> {
                    List<PgView> groups = cluster.admin().placementGroups();
                    look(groups);
                    return groups.stream().allMatch(this::isLedOrNoticed)
                            || scene.clock().nanoTime() - begun > LEAD_LIMIT.toNanos();
                });
        for (ClusterNode other : others) {
            maintain(other, 0);
        }
    }

    private boolean isLedOrNoticed(PgView group) {
        return group.leader().filter(victim.name()::equals).isPresent()
                || noticed.contains(group.id())
                || member(group).isEmpty();
    }

    private void maintain(ClusterNode node, long timeMs) throws InterruptedException {
        cluster.order(node, new NodeDutyRequest(Optional.empty(), OptionalLong.of(timeMs)));
    }

    private Optional<PgView.Member> member(PgView group) {
        return group.members().stream()
                .filter(each -> each.node().equals(victim.name()) && !each.incoming())
                .findFirst();
    }

    private void look(List<PgView> groups) {
        groups.stream()
                .filter(
                        group ->
                                member(group).filter(DamagedStore::isOrWasDamaged).isPresent()
                                        || wasQuarantined(group))
                .forEach(group -> noticed.add(group.id()));
        groups.stream()
                .filter(group -> member(group).isEmpty())
                .forEach(group -> elsewhere.add(group.id()));
    }

    /** A small replica may be rebuilt between two looks at its group. */
    private boolean wasQuarantined(PgView group) {
        return victim.lostReplicas().stream()
                .anyMatch(
                        name ->
                                name.startsWith(group.raftGroupId().toString())
                                        && !lostBefore.contains(name));
    }

    private static boolean isOrWasDamaged(PgView.Member member) {
        return !member.damage().intact()
                || member.damage().repairedBlocks() > 0
                || member.lostBecause().isPresent();
    }

    /** Every replica is whole, by its digest. */
    private void awaitEqual() throws InterruptedException {
        for (int group = 1; group <= cluster.placementGroupCount(); group++) {
            long begun = scene.clock().nanoTime();
            VerificationView view = cluster.compareReplicas(group);
            while (view.verdict() != Verdict.EQUAL) {
                requireRepairable(group, view);
                if (scene.clock().nanoTime() - begun > REPAIR_LIMIT.toNanos()) {
                    throw new ChaosException(
                            "placement group " + group + " is not repaired: " + view);
                }
                look(List.of(cluster.group(group)));
                scene.clock().pause(LOOK_INTERVAL);
                view = cluster.compareReplicas(group);
            }
            look(List.of(cluster.group(group)));
        }
    }

    private static void requireRepairable(int group, VerificationView view) {
        if (view.verdict() == Verdict.DIFFERENT) {
            throw new PromiseBrokenException(
                    "the replicas of placement group "
                            + group
                            + " are DIFFERENT: "
                            + view.replicas());
        }
    }

    private void requireNoticed(Set<Long> blocks, String what) {
        Set<Integer> expected = new TreeSet<>();
        blocks.forEach(block -> expected.add(scene.needed(RegistersWorkload.class).groupOf(block)));
        expected.removeAll(elsewhere);
        if (!noticed.containsAll(expected)) {
            throw new PromiseBrokenException(
                    "it went unnoticed in placement groups "
                            + expected
                            + " but for "
                            + noticed
                            + ": "
                            + what);
        }
    }
}
