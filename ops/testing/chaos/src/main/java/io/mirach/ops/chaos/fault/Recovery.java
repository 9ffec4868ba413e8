package io.mirach.ops.chaos.fault;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.VolumeView;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.workload.AdminOrders;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.recovery.Inventory;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A group loses two of its three replicas, and an administrator recovers it from the third.
 *
 * <p>The two are lost in turn, and every group commits a change in between. So the survivor's log
 * has all that was acknowledged, and the history is judged as strictly as after any other fault.
 */
abstract class Recovery implements Fault {
    /** The group's nodes: those that are lost first and second, and the third. */
    record Loss(PgView group, ClusterNode first, ClusterNode second, ClusterNode survivor) {}

    /** The number of the group to lose. */
    abstract int group(Scene scene) throws InterruptedException;

    /** With both lost nodes down: gives the meta group a quorum, but not the placement groups. */
    abstract void regainMetaQuorum(Cluster cluster, Loss loss) throws InterruptedException;

    abstract void bringBackNodes(Cluster cluster, Loss loss) throws InterruptedException;

    // A recovery detaches all volumes, which the guests of other workloads take for a failure.
    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public boolean mayLoseReplicas() {
        return true;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        Cluster cluster = scene.cluster();
        Workload workload = scene.workload();
        workload.setCalm(true);
        awaitSettled(cluster);
        try (Inventory inventory = new Inventory(cluster, scene.random())) {
            inventory.create();
            workload.setCalm(false);
            scene.pause(500, 1_500);
            Loss loss = draw(scene);
            loss.first().kill();
            workload.confirmAll();
            inventory.takeLastSnapshot();
            loss.second().kill();

            workload.setCalm(true);
            regainMetaQuorum(cluster, loss);
            workload.setCalm(false);
            Set<Integer> recovered = recoverGroups(cluster);
            inventory.accept();
            scene.needed(RegistersWorkload.class).holders().attachAfterRecovery();
            workload.confirmAll();
            inventory.checkSurvived();
            workload.setCalm(true);
            inventory.diverge();
            bringBackNodes(cluster, loss);
            awaitSettled(cluster);
            inventory.checkHeld();

            end(cluster, loss, recovered);
            inventory.checkReleased();
            inventory.delete();
            return "lost pg%d on %s and %s, and recovered placement groups %s"
                    .formatted(
                            loss.group().id(),
                            loss.first().name(),
                            loss.second().name(),
                            recovered);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void awaitSettled(Cluster cluster) throws InterruptedException {
        cluster.await(
                "all replicas to be in place",
                () -> Replacement.isWhole(cluster.admin().placementGroups()),
                () -> cluster.admin().placementGroups().toString());
    }

    private Loss draw(Scene scene) throws InterruptedException {
        awaitSettled(scene.cluster());
        PgView group = scene.cluster().group(group(scene));
        List<String> members =
                group.members().stream()
                        .filter(each -> !each.incoming())
                        .map(PgView.Member::node)
                        .toList();
        List<ClusterNode> nodes = new ArrayList<>(scene.cluster().nodes());
        nodes.removeIf(node -> !members.contains(node.name()));
        Collections.shuffle(nodes, scene.random());
        return new Loss(group, nodes.get(0), nodes.get(1), nodes.get(2));
    }

    /** As {@code mirach pg recover all}; returns the groups that needed it. */
    private static Set<Integer> recoverGroups(Cluster cluster) throws InterruptedException {
        AdminClient admin = cluster.admin();
        // Until then, a group with a replica on a node that restarts would seem lost too.
        cluster.await(
                "the meta leader to know which nodes run",
                () -> admin.nodes().stream().allMatch(node -> isKnown(cluster, node)));
        Set<Integer> recovered = new TreeSet<>();
        cluster.await(
                "all volumes to be available and detached",
                () -> {
                    for (PgView group : admin.placementGroups()) {
                        Optional<String> from = soleSurvivor(cluster, group);
                        if (group.id() > 0
                                && from.isPresent()
                                && admin.recovery(group.id(), from).refusal().isEmpty()) {
                            recovered.add(group.id());
                            admin.recover(group.id(), new RecoverRequest(from, true, false));
                        }
                    }
                    return admin.status().pgs().unserved() == 0
                            && admin.volumes().stream().allMatch(Recovery::isFree);
                },
                () -> admin.status().reasons() + ", " + admin.attachments());
        return recovered;
    }

    private static boolean isKnown(Cluster cluster, NodeSummary node) {
        return runs(cluster, node.name()) == (node.state() == NodeSummary.State.UP);
    }

    /** Only that replica is sure to have every write: a damaged or incoming one is not. */
    private static Optional<String> soleSurvivor(Cluster cluster, PgView group) {
        List<String> intact =
                group.members().stream()
                        .filter(each -> !each.incoming() && each.lostBecause().isEmpty())
                        .map(PgView.Member::node)
                        .filter(node -> runs(cluster, node))
                        .toList();
        return intact.size() == 1 ? Optional.of(intact.get(0)) : Optional.empty();
    }

    private static boolean runs(Cluster cluster, String name) {
        return cluster.nodes().stream()
                .anyMatch(node -> node.name().equals(name) && node.isAlive());
    }

    private static boolean isFree(VolumeView volume) {
        return volume.state() == Volume.State.AVAILABLE && volume.attachments().isEmpty();
    }

    /** As {@code --discard-old}. */
    private static void end(Cluster cluster, Loss loss, Set<Integer> recovered)
            throws InterruptedException {
        AdminClient admin = cluster.admin();
        AdminOrders orders = new AdminOrders(cluster.clock());
        if (loss.group().id() == 0) {
            orders.carryOut("request to end the recovery", again -> admin.endClusterRecovery());
        }
        for (int group : recovered) {
            orders.carryOut("request to discard replicas", again -> admin.discardReplaced(group));
        }
        cluster.await(
                "the old replicas and the reports of the recovery to go",
                () ->
                        admin.placementGroups().stream()
                                        .flatMap(group -> group.recovery().stream())
                                        .allMatch(recovery -> recovery.leftOn().isEmpty())
                                && admin.status().reasons().stream()
                                        .noneMatch(reason -> reason.code().endsWith("_RECOVERED")),
                () -> admin.status().reasons() + ", " + admin.placementGroups());
    }
}
