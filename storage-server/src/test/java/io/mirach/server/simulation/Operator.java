package io.mirach.server.simulation;

import io.mirach.admin.DetachRequest;
import io.mirach.admin.DiskDutyRequest;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.ScrubRequest;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.LevellingRequest;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.Slot;
import io.mirach.model.StorageNode;
import io.mirach.model.Stripes;
import io.mirach.model.Volume;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.SealTerms;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Breaks and changes the cluster, and does for it what the manual asks of a human. One thread calls
 * it.
 */
final class Operator {
    private static final String SECOND_POOL = "second";
    private static final int LARGEST_GROUP = 5;
    private static final long ABANDONED_AFTER_MS = 60_000;

    private final SimulatedCluster cluster;
    private final World world;

    Operator(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
    }

    /** One fault that passes by itself, or a harmless order. */
    void disturb(List<SimulatedProcess> guests) {
        if (world.chance(0.02)) {
            stallGroup();
            return;
        }
        List<SimulatedProcess> all =
                Stream.concat(
                                guests.stream(),
                                cluster.serving().stream().map(SimulatedNode::process))
                        .toList();
        SimulatedProcess victim = world.oneOf(all);
        long nanos = world.random().nextLong(6 * World.SECOND);
        switch (world.random().nextInt(5)) {
            case 0 -> {
                world.trace("freezes " + victim.name());
                if (world.chance(0.5)) {
                    victim.freeze(nanos);
                } else {
                    victim.suspend(World.SECOND + nanos);
                }
            }
            case 1 -> {
                world.trace("cuts off " + victim.name());
                all.stream()
                        .filter(any -> world.chance(0.7))
                        .forEach(other -> cluster.network.cut(victim.name(), other.name(), nanos));
            }
            case 2 -> {
                List<SimulatedNode> down =
                        world.chance(0.1)
                                ? cluster.serving()
                                : List.of(world.oneOf(cluster.serving()));
                down.forEach(SimulatedNode::crash);
                world.pause(nanos);
                down.forEach(SimulatedNode::start);
            }
            case 3 ->
                    cluster.order(
                            "scrub",
                            api ->
                                    api.scrubs()
                                            .scrub(
                                                    new ScrubRequest(
                                                            List.of(
                                                                    world.random()
                                                                            .nextInt(1, 3)))));
            default -> cluster.order("status", api -> api.status().status());
        }
    }

    /** Takes a placement group's quorum away for so long that snapshots are given up. */
    private void stallGroup() {
        PlacementGroup group = world.oneOf(List.copyOf(cluster.map().placementGroups().values()));
        List<UUID> dirs = group.replicaSet().replicas().stream().map(Replica::dataDir).toList();
        long nanos = SealTerms.OPEN_LIMIT.toNanos() + world.random().nextLong(15 * World.SECOND);
        world.trace("stalls " + group.id());
        cluster.serving().stream()
                .filter(node -> !Collections.disjoint(node.disks(), dirs))
                .limit(dirs.size() / 2 + 1)
                .forEach(node -> node.process().freeze(nanos));
        world.pause(nanos);
    }

    /** One change that the operator has planned. */
    void change() {
        SimulatedNode node = world.oneOf(cluster.serving());
        switch (world.random().nextInt(5)) {
            case 0 -> setDuty(node.name(), NodeDuty.State.DRAINING);
            case 1 -> drainDisk(node.name(), world.oneOf(node.disks()), true);
            case 2 -> createPool();
            case 3 -> cluster.order("add groups", api -> api.pools().set(Pool.DEFAULT, groups(4)));
            default ->
                    cluster.order(
                            "set levelling",
                            api ->
                                    api.pools()
                                            .setLevelling(
                                                    new LevellingRequest(
                                                            world.oneOf(
                                                                    List.of(
                                                                            Layout.Levelling
                                                                                    .values())))));
        }
    }

    void createPool() {
        int stripes =
                cluster.level().inForce() >= Stripes.LEVEL
                        ? world.oneOf(List.of(1, Slot.COUNT))
                        : Stripes.AUTO;
        cluster.order(
                "create a pool",
                api ->
                        api.pools()
                                .create(
                                        new CreatePoolRequest(
                                                SECOND_POOL,
                                                world.oneOf(List.of(3, LARGEST_GROUP)),
                                                groups(world.random().nextInt(1, 3))
                                                        .withStripes(stripes))));
    }

    boolean hasSecondPool() {
        return Layout.of(cluster.map()).pool(SECOND_POOL).isPresent();
    }

    /** Returns whether it is gone. */
    boolean removePool() {
        cluster.order("remove a pool", api -> api.pools().remove(SECOND_POOL));
        return !hasSecondPool();
    }

    private static PoolSettings groups(int count) {
        return new PoolSettings(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(count),
                Optional.empty(),
                Optional.empty());
    }

    private void setDuty(String node, NodeDuty.State state) {
        cluster.order(
                node + " " + state,
                api ->
                        api.nodes()
                                .setDuty(
                                        node,
                                        new NodeDutyRequest(
                                                Optional.of(state), OptionalLong.empty())));
    }

    private void drainDisk(String node, UUID dir, boolean drains) {
        cluster.order(
                "drain " + dir + " " + drains,
                api -> api.disks().setDuty(node, dir.toString(), new DiskDutyRequest(drains)));
    }

    /** Asks for the newest level, and returns whether that is in force. */
    boolean raiseLevel() {
        if (cluster.level().required() < ClusterLevel.NEWEST) {
            cluster.order("raise the level", api -> api.status().raiseLevel(Set.of()));
        }
        return cluster.level().inForce() == ClusterLevel.NEWEST;
    }

    /**
     * One permanent loss, of a quorum if that is asked for. A replica of the meta group always
     * survives.
     */
    void destroy(boolean ofQuorum) {
        FakeGroup meta = cluster.raft.group(cluster.map().metaGroupId()).orElseThrow();
        UUID survivor = world.oneOf(meta.members().voters().stream().sorted().toList());
        List<SimulatedNode> others =
                cluster.serving().stream()
                        .filter(node -> !node.disks().contains(survivor))
                        .toList();
        SimulatedNode node = world.oneOf(others);
        FakeGroup group =
                cluster.raft
                        .group(
                                world.oneOf(List.copyOf(cluster.map().placementGroups().values()))
                                        .raftGroupId())
                        .orElse(meta);
        switch (ofQuorum ? world.random().nextInt(2, 6) : world.random().nextInt(12)) {
            case 0 -> loseDisk(node, world.oneOf(node.disks()));
            case 1 -> {
                node.crash();
                node.disks().forEach(world.oneOf(List.of(meta, group))::damageLog);
                node.start();
            }
            case 2, 3 -> loseQuorum(meta, others);
            case 4, 5 -> loseQuorum(group, others);
            case 6, 7 -> cluster.disks.damageBlocks();
            case 8 -> cluster.disks.damageRecords(node, world.oneOf(List.of(meta, group)));
            default -> node.disks().forEach(dir -> loseDisk(node, dir));
        }
    }

    private void loseQuorum(FakeGroup group, List<SimulatedNode> among) {
        // The last voters survive. Cut off for a while, they lack the newest entries.
        long nanos = world.oneOf(List.of(0L, 3 * World.SECOND));
        List<SimulatedNode> victims =
                among.stream()
                        .filter(
                                node ->
                                        !Collections.disjoint(
                                                node.disks(), group.members().voters()))
                        .limit(group.members().voters().size() / 2 + 1)
                        .toList();
        for (SimulatedNode node : cluster.serving()) {
            if (!victims.contains(node)) {
                victims.forEach(victim -> cluster.network.cut(victim.name(), node.name(), nanos));
            }
        }
        if (world.chance(0.5)) {
            cluster.awaitStepOfMove(3 * World.SECOND);
        } else {
            world.pause(nanos);
        }
        for (SimulatedNode node : among) {
            for (UUID dir : node.disks()) {
                if (group.hasQuorum() && group.members().voters().contains(dir)) {
                    loseDisk(node, dir);
                }
            }
        }
    }

    private static void loseDisk(SimulatedNode node, UUID dir) {
        if (node.disks().size() == 1) {
            node.crash();
        }
        node.loseDisk(dir);
    }

    /** Does only what the cluster cannot do by itself. Call it until the cluster is at rest. */
    void mend() {
        cluster.nodes.forEach(SimulatedNode::restartIfSuperseded);
        if (lacksQuorum(cluster.map().metaGroupId())) {
            cluster.serving()
                    .forEach(
                            node ->
                                    cluster.attempt(
                                            "recover the meta group on " + node.name(),
                                            node::recoverMetaGroup));
            return;
        }
        if (cluster.model
                .state()
                .security()
                .filter(known -> !known.disabled().isEmpty())
                .isPresent()) {
            cluster.attempt(
                    "confirm the credentials", () -> cluster.log(new TrustCommand.Confirm()));
        }
        cluster.map().placementGroups().values().forEach(this::recover);
        cluster.map().volumes().values().forEach(this::freeForDriver);
        cluster.disks.scrubIfDamaged();
        if (awaitsLargerDisk()) {
            cluster.hasGivenUpACopy = false;
            cluster.serving().stream()
                    .filter(SimulatedNode::leads)
                    .forEach(
                            leader -> {
                                leader.crash();
                                leader.start();
                            });
        }
        if (Layout.of(cluster.map()).levelling() != Layout.Levelling.ON
                && Rest.awaitsMoves(cluster.model.state())) {
            cluster.order(
                    "resume levelling",
                    api -> api.pools().setLevelling(new LevellingRequest(Layout.Levelling.ON)));
        }
        if (cluster.model
                .state()
                .recovery()
                .filter(recovery -> recovery.stockTaken() && recovery.awaitsCheck())
                .isPresent()) {
            cluster.order("end the recovery", SimulatedApi::endRecovery);
        }
        int needed = Math.min(LARGEST_GROUP, cluster.nodes.size());
        List<SimulatedNode> dead =
                cluster.nodes.stream().filter(node -> node.disks().isEmpty()).toList();
        // The cluster rebuilds what one dead node held. It takes several for an outage, and waits.
        List<SimulatedNode> missed =
                dead.stream().filter(node -> cluster.map().replicasOn(node.name()) > 0).toList();
        // A raise waits for every node.
        boolean raises = cluster.level().inForce() < ClusterLevel.NEWEST && !dead.isEmpty();
        if (missed.size() > 1 || raises || (cluster.serving().size() < needed && !isRepairDue())) {
            replace(world.oneOf(missed.isEmpty() ? dead : missed));
        }
        boolean tooFew = cluster.serving().stream().filter(this::takesReplicas).count() < needed;
        cluster.serving().forEach(node -> tidy(node, tooFew));
    }

    /**
     * A late copy of a guest's request makes an attachment that nobody holds. A driver does not
     * take it away, and so could not delete the volume. This is the step of docs/kubernetes.md.
     */
    private void freeForDriver(Volume volume) {
        List<Attachment> attachments = cluster.map().accessTo(volume.id()).attachments();
        long longAgoMs = Scheduler.wallTimeMs() - ABANDONED_AFTER_MS;
        if (volume.project().equals(Driver.PROJECT)
                && attachments.stream()
                        .filter(attachment -> attachment.state() == Attachment.State.LIVE)
                        .anyMatch(attachment -> attachment.grantedAtMs() < longAgoMs)) {
            NamedVolume named = new NamedVolume(volume.name(), IfMatch.ANY);
            cluster.order(
                    "detach " + volume.name(),
                    api -> api.access().detach(named, new DetachRequest(false)));
        }
    }

    /** Whether a group has a replica on a lost disk, and enough nodes to do without it. */
    private boolean isRepairDue() {
        return cluster.map().placementGroups().values().stream()
                .filter(group -> group.state() == PlacementGroup.State.ACTIVE)
                .map(group -> group.replicaSet().replicas())
                .filter(replicas -> replicas.size() <= cluster.serving().size())
                .flatMap(List::stream)
                .anyMatch(replica -> !cluster.soundDisks().contains(replica.dataDir()));
    }

    /**
     * After a copy did not fit, the meta leader asks for the space that its target could not use.
     * The smallest disks lack that. A restart stands in for the hour until it forgets.
     */
    private boolean awaitsLargerDisk() {
        List<String> details = new ArrayList<>();
        if (cluster.hasGivenUpACopy) {
            cluster.order(
                    "status",
                    api ->
                            api.status()
                                    .status()
                                    .reasons()
                                    .forEach(reason -> details.add(reason.detail())));
        }
        return details.stream().anyMatch(detail -> detail.contains("would stay below"));
    }

    private boolean lacksQuorum(UUID raftGroup) {
        return cluster.raft.group(raftGroup).filter(FakeGroup::hasQuorum).isEmpty();
    }

    private void recover(PlacementGroup group) {
        int pg = group.id().value();
        // A survivor that has just died may still have counted as up.
        boolean stuck =
                group.state() == PlacementGroup.State.RECOVERING
                        ? !cluster.soundDisks()
                                .contains(group.recovery().orElseThrow().survivor().dataDir())
                        : lacksQuorum(group.raftGroupId());
        if (stuck) {
            cluster.order(
                    "recover " + group.id(),
                    api -> {
                        boolean empty =
                                api.recovery()
                                        .look(pg, Optional.empty(), false)
                                        .survivor()
                                        .isEmpty();
                        api.recovery()
                                .recover(pg, new RecoverRequest(Optional.empty(), true, empty));
                    });
        } else if (group.recovery().filter(recovery -> !recovery.discards()).isPresent()) {
            cluster.order("end the recovery of " + group.id(), api -> api.recovery().discard(pg));
        }
    }

    /** The steps of {@code mirach node add --replace}, which itself needs HTTP. */
    private void replace(SimulatedNode node) {
        node.crash();
        node.start();
        StorageNode fresh = node.view().asNode(Scheduler::randomId);
        cluster.attempt(
                "replace " + node.name(),
                () -> {
                    world.oneOf(cluster.serving())
                            .log(
                                    new NodeCommand.AddNode(
                                            fresh,
                                            cluster.map().nodes().get(node.name()).dataDirs()));
                    ClusterImage map = cluster.map();
                    node.initialise(
                            new NodeInitRequest(
                                    map.clusterId(),
                                    map.metaGroupId(),
                                    fresh.dataDirs().stream().map(DataDir::id).toList(),
                                    NodeAddresses.metaMembers(map),
                                    cluster.level().required()));
                });
    }

    private boolean takesReplicas(SimulatedNode node) {
        NodeDuty duty = cluster.map().nodes().get(node.name()).duty();
        return duty.state() != NodeDuty.State.DRAINING
                && !node.disks().stream().allMatch(duty::drains);
    }

    /** Removes lost disks, and ends the drains that are done or have nowhere to go. */
    private void tidy(SimulatedNode node, boolean tooFew) {
        ClusterImage map = cluster.map();
        StorageNode known = map.nodes().get(node.name());
        if (known.duty().state() == NodeDuty.State.DRAINING
                && (tooFew || map.replicasOn(node.name()) == 0)) {
            setDuty(node.name(), NodeDuty.State.IN_SERVICE);
        }
        for (DataDir dir : known.dataDirs()) {
            boolean empty =
                    map.replicaSets()
                            .flatMap(set -> set.holders().stream())
                            .noneMatch(replica -> replica.dataDir().equals(dir.id()));
            if (known.duty().drains(dir.id()) && (tooFew || empty)) {
                drainDisk(node.name(), dir.id(), false);
            }
            if (empty && !node.disks().contains(dir.id())) {
                cluster.order(
                        "remove " + dir.id(),
                        api -> api.disks().remove(node.name(), dir.id().toString()));
            }
        }
    }
}
