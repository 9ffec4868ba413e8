package io.mirach.server.simulation;

import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.RecoverRequest;
import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The steps of stories. No storm blows, so each must succeed. */
final class Stagehand {
    private static final long PATIENCE_NANOS = 240 * World.SECOND;

    private final SimulatedCluster cluster;
    private final World world;
    private final Guest guest;

    Stagehand(SimulatedCluster cluster, Guest guest) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.guest = guest;
    }

    void await(String what, BooleanSupplier holds) {
        await(what, 100 * World.MS, holds);
    }

    void await(String what, long everyNanos, BooleanSupplier holds) {
        long deadline = world.now() + PATIENCE_NANOS;
        while (!holds.getAsBoolean()) {
            if (world.now() > deadline) {
                throw new AssertionError("it never happens that " + what);
            }
            world.pause(everyNanos);
        }
    }

    /** Gives an order until the map shows its effect: a leader may change at any time. */
    void order(String what, SimulatedCluster.Order order, BooleanSupplier isDone) {
        await(
                "'" + what + "' is done",
                World.SECOND,
                () ->
                        isDone.getAsBoolean()
                                || (cluster.order(what, order) == ErrorCode.OK
                                        && isDone.getAsBoolean()));
    }

    Volume volume(VolumeId id) {
        return cluster.map().volumes().get(id);
    }

    NamedVolume named(VolumeId id) {
        return new NamedVolume(volume(id).name(), IfMatch.ANY);
    }

    /** Creates a volume with all its slots in one group. */
    VolumeId create(PlacementGroupId home, int extentBytes) {
        CreateVolumeRequest request =
                new CreateVolumeRequest(
                        cluster.newName("v"),
                        2 * Model.MIN_BYTES,
                        extentBytes,
                        VolumeLabels.NONE,
                        Optional.empty(),
                        Optional.of(Pool.DEFAULT),
                        VolumeOptions.Change.NONE);
        VolumeId id = made(request.name(), api -> api.volumes().create(request, Optional.empty()));
        volume(id).slots().stream()
                .distinct()
                .filter(group -> !group.equals(home))
                .forEach(group -> move(id, group, home, SlotBits.ALL));
        return id;
    }

    private VolumeId made(String name, SimulatedCluster.Order order) {
        order(
                "make " + name,
                order,
                () ->
                        cluster.map()
                                .volumeNamed(name)
                                .filter(volume -> !Rest.isBusy(volume))
                                .isPresent());
        return cluster.map().volumeNamed(name).orElseThrow().id();
    }

    String snapshot(VolumeId id) {
        CreateSnapshotRequest request = new CreateSnapshotRequest(cluster.newName("s"));
        order(
                "snapshot " + id,
                api -> api.snapshots().create(named(id), request, Optional.empty()),
                () ->
                        volume(id).snapshotNamed(request.name()).isPresent()
                                && !Rest.isBusy(volume(id)));
        return request.name();
    }

    VolumeId cloneOf(VolumeId parent, Optional<String> snapshot) {
        CloneRequest request = new CloneRequest(cluster.newName("v"), snapshot, Optional.empty());
        return made(
                request.name(),
                api -> api.clones().create(named(parent), request, Optional.empty()));
    }

    void flatten(VolumeId clone) {
        order(
                "flatten " + clone,
                api -> api.clones().flatten(named(clone)),
                () -> volume(clone).origin().isEmpty());
    }

    Optional<SlotMove> moveOf(VolumeId root) {
        return Optional.ofNullable(cluster.model.state().moves().underWay().get(root));
    }

    /** Begins to move those of some slots that lie in the source. */
    void beginMove(VolumeId root, PlacementGroupId source, PlacementGroupId target, long slotBits) {
        long bits = slotBits & SlotBits.in(volume(root), source);
        MoveCommand begin =
                new MoveCommand.BeginMove(root, source, target, bits, SlotMove.Reason.REBALANCE, 0);
        await(
                root + " begins to move",
                World.SECOND,
                () ->
                        moveOf(root).isPresent()
                                || cluster.attempt(
                                                "move " + root + " from " + source + " to "
                                                        + target,
                                                () -> cluster.log(begin))
                                        == ErrorCode.OK);
    }

    /** Moves them, however often that is cancelled. */
    void move(VolumeId root, PlacementGroupId source, PlacementGroupId target, long slotBits) {
        await(
                root + " leaves " + source,
                2 * World.SECOND,
                () -> {
                    if ((SlotBits.in(volume(root), source) & slotBits) != 0) {
                        beginMove(root, source, target, slotBits);
                        await("the move of " + root + " ends", () -> moveOf(root).isEmpty());
                    }
                    return (SlotBits.in(volume(root), source) & slotBits) == 0;
                });
    }

    /** Attaches a volume. Any I/O error is a violation. */
    void use(VolumeId id, Consumer<AttachedVolume> work) {
        ErrorCode code =
                guest.process.call(
                        () ->
                                cluster.attempt(
                                        "use " + id,
                                        () -> {
                                            AttachedVolume disk =
                                                    Scheduler.join(
                                                            guest.client.attach(
                                                                    volume(id).name(),
                                                                    new AttachOptions(
                                                                            Attachment.Mode
                                                                                    .READ_WRITE,
                                                                            true,
                                                                            Duration.ZERO)));
                                            cluster.model.of(volume(id)).attached(disk.epoch());
                                            work.accept(disk);
                                            Scheduler.join(disk.detach());
                                        }));
        world.check(code == ErrorCode.OK, () -> "a guest of " + id + " got " + code);
    }

    /** Writes most of the blocks that guests read, each by an entry of its own. */
    void fill(VolumeId id) {
        use(
                id,
                disk ->
                        Model.BLOCKS.stream()
                                .filter(any -> world.chance(0.8))
                                .forEach(block -> write(id, disk, block)));
    }

    void write(VolumeId id, AttachedVolume disk, int block) {
        long value = cluster.model.tick();
        BlockHistory.Write write = cluster.model.of(volume(id)).write(disk.epoch(), block, value);
        Scheduler.join(
                disk.write(
                        (long) block * Block.BYTES,
                        Unpooled.wrappedBuffer(Guest.filled(value, 1))));
        write.acknowledged(cluster.model.tick());
    }

    PlacementGroup group(PlacementGroupId id) {
        return cluster.map().placementGroups().get(id);
    }

    FakeGroup log(PlacementGroupId id) {
        return cluster.raft.group(group(id).raftGroupId()).orElseThrow();
    }

    FakeGroup metaLog() {
        return cluster.raft.group(cluster.map().metaGroupId()).orElseThrow();
    }

    /** One follower gets no more entries. Returns its data dir. */
    UUID holdBackOne(FakeGroup log) {
        await(log.id + " has a leader", () -> log.leader().isPresent());
        UUID dir =
                world.oneOf(
                        voters(log).stream()
                                .filter(voter -> !log.leader().orElseThrow().equals(voter))
                                .toList());
        log.holdBack(List.of(dir));
        return dir;
    }

    static List<UUID> voters(FakeGroup log) {
        return log.members().voters().stream().sorted().toList();
    }

    /** Takes all replicas of one group but the survivor, and leaves other groups whole. */
    void destroy(FakeGroup log, Optional<UUID> survivor) {
        List<UUID> lost =
                log.holders().stream().filter(dir -> !survivor.equals(Optional.of(dir))).toList();
        log.holdBack(log.holders());
        List<SimulatedNode> nodes =
                cluster.nodes.stream()
                        .filter(node -> node.disks().stream().anyMatch(lost::contains))
                        .toList();
        nodes.forEach(SimulatedNode::crash);
        lost.forEach(log::damageLog);
        log.holdBack(List.of());
        nodes.forEach(SimulatedNode::start);
    }

    /** Recovers this group alone. */
    void recover(PlacementGroupId id, boolean isEmpty) {
        UUID lost = group(id).raftGroupId();
        await(
                id + " is recovered",
                World.SECOND,
                () -> {
                    if (group(id).raftGroupId().equals(lost)) {
                        RecoverRequest request =
                                new RecoverRequest(Optional.empty(), true, isEmpty);
                        cluster.order(
                                "recover " + id,
                                api -> api.recovery().recover(id.value(), request));
                    }
                    return !group(id).raftGroupId().equals(lost)
                            && group(id).state() == PlacementGroup.State.ACTIVE;
                });
    }
}
