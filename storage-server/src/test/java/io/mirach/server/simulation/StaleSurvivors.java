package io.mirach.server.simulation;

import io.mirach.admin.ResizeRequest;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.SlotBits;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.Opcode;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Recoveries from replicas that have missed flattens and moves. A storm rarely lines these steps
 * up, so each story fixes their order, and the seed chooses the rest.
 */
final class StaleSurvivors {
    private static final int GROUPS = 3;
    private static final long EVEN_SLOTS = 0x5555555555555555L;

    private final SimulatedCluster cluster;
    private final World world;
    private final VolumeOwner owner;
    private final Guest guest;
    private final Consumer<BooleanSupplier> awaitRest;
    private final Stagehand stage;
    // The parts that the groups play in the present story.
    private PlacementGroupId source;
    private PlacementGroupId target;
    private PlacementGroupId other;

    StaleSurvivors(
            SimulatedCluster cluster,
            VolumeOwner owner,
            Guest guest,
            Consumer<BooleanSupplier> awaitRest) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.owner = owner;
        this.guest = guest;
        this.awaitRest = awaitRest;
        this.stage = new Stagehand(cluster, guest);
    }

    void run() {
        PoolSettings enough =
                new PoolSettings(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(GROUPS),
                        Optional.empty(),
                        Optional.empty());
        stage.order(
                "add groups",
                api -> api.pools().set(Pool.DEFAULT, enough),
                () -> groups().size() >= GROUPS);
        rest();
        List<Runnable> stories =
                new ArrayList<>(
                        List.of(
                                () -> missFlatten(false),
                                () -> missFlatten(true),
                                this::loseSourceAndAnotherGroup,
                                this::loseTargetAfterRelease,
                                this::keepOldMap));
        while (!stories.isEmpty()) {
            tell(stories.remove(world.random().nextInt(stories.size())));
        }
    }

    private List<PlacementGroupId> groups() {
        return cluster.map().placementGroups().values().stream()
                .filter(group -> group.poolName().equals(Pool.DEFAULT))
                .map(PlacementGroup::id)
                .toList();
    }

    private void rest() {
        awaitRest.accept(() -> true);
        cluster.model.atRest();
    }

    private void tell(Runnable story) {
        world.trace("begins a story");
        List<PlacementGroupId> left = new ArrayList<>(groups());
        source = left.remove(world.random().nextInt(left.size()));
        target = left.remove(world.random().nextInt(left.size()));
        other = world.oneOf(left);
        story.run();
        readAll();
        awaitRest.accept(
                () -> {
                    owner.deleteAll();
                    return cluster.map().volumes().isEmpty();
                });
    }

    private void readAll() {
        rest();
        world.await(guest.process.start(guest::readAll), World.FOREVER);
    }

    /**
     * A clone is flattened, and then one of the two families may move. All must move afterwards.
     */
    private void missFlatten(boolean losesMeta) {
        VolumeId root = stage.create(source, Volume.MIN_EXTENT_BYTES);
        if (world.chance(0.3)) {
            stage.move(root, source, other, EVEN_SLOTS);
        }
        stage.fill(root);
        String base = stage.snapshot(root);
        VolumeId clone = stage.cloneOf(root, Optional.of(base));
        stage.fill(clone);
        // A twin, or a clone of the clone.
        VolumeId third =
                world.chance(0.5)
                        ? stage.cloneOf(root, Optional.of(stage.snapshot(root)))
                        : stage.cloneOf(clone, Optional.empty());
        stage.fill(third);
        rest();

        FakeGroup meta = stage.metaLog();
        Optional<UUID> ofMeta = losesMeta ? Optional.of(stage.holdBackOne(meta)) : Optional.empty();
        UUID survivor = stage.holdBackOne(stage.log(source));
        VolumeId freed = world.oneOf(List.of(clone, third));
        stage.flatten(freed);
        changeOrNot(root, base);
        if (losesMeta || world.chance(0.5)) {
            stage.move(
                    world.chance(0.8) ? root : freed,
                    source,
                    target,
                    world.chance(0.5) ? SlotBits.ALL : ~0b10L);
        }
        stage.destroy(stage.log(source), Optional.of(survivor));
        if (losesMeta) {
            if (world.chance(0.3)) {
                stage.recover(source, false);
                world.pause(world.random().nextLong(5 * World.SECOND));
            }
            stage.destroy(meta, ofMeta);
        }
        readAll();
        // A flatten that the map has found may still be under way.
        for (Volume volume : cluster.map().volumes().values()) {
            // The acceptor may have made a volume with stripes, which would be widened again.
            if (volume.origin().isEmpty() && volume.stripes() <= 1) {
                stage.move(volume.id(), source, other, SlotBits.ALL);
            }
        }
    }

    /** One more order for the survivors to miss. It may be refused. */
    private void changeOrNot(VolumeId root, String base) {
        Volume volume = stage.volume(root);
        SnapshotName name = new SnapshotName(volume.name(), base);
        switch (world.random().nextInt(5)) {
            case 0 ->
                    cluster.order(
                            "roll back to " + name,
                            api ->
                                    api.snapshots()
                                            .rollBack(
                                                    name,
                                                    IfMatch.ANY,
                                                    new RollbackRequest(Optional.empty()),
                                                    Optional.empty(),
                                                    Optional.empty()));
            case 1 ->
                    cluster.order(
                            "shrink " + volume.name(),
                            api ->
                                    api.volumes()
                                            .resize(
                                                    stage.named(root),
                                                    new ResizeRequest(
                                                            Model.MIN_BYTES, true, false)));
            case 2 -> owner.deleteSnapshot(volume, volume.snapshotNamed(base).orElseThrow(), true);
            case 3 -> stage.snapshot(root);
            default -> {}
        }
    }

    /**
     * The target's copy is better than the source's survivor, whichever group is recovered first.
     */
    private void loseSourceAndAnotherGroup() {
        VolumeId id = stage.create(source, Volume.MIN_EXTENT_BYTES);
        stage.move(id, source, other, EVEN_SLOTS & ~0b10000L);
        stage.fill(id);
        rest();

        UUID survivor = stage.holdBackOne(stage.log(source));
        stage.fill(id);
        stage.fill(id);
        // No move is decided while a replica of its target lags.
        stage.holdBackOne(stage.log(target));
        stage.await(
                target + " has a whole copy",
                () -> {
                    stage.beginMove(id, source, target, SlotBits.ALL);
                    return hasWholeCopy(id);
                });
        cluster.model.of(stage.volume(id)).outlasts.add(source);
        stage.destroy(stage.log(source), Optional.of(survivor));
        stage.log(target).holdBack(List.of());
        stage.destroy(
                stage.log(other), Optional.of(world.oneOf(Stagehand.voters(stage.log(other)))));
        if (world.chance(0.8)) {
            stage.await(
                    "the move is cancelled",
                    () -> stage.moveOf(id).filter(move -> move.phase().isShared()).isEmpty());
        }
        stage.recover(other, false);
        world.pause(3 * World.SECOND);
    }

    private boolean hasWholeCopy(VolumeId id) {
        long move = stage.moveOf(id).map(SlotMove::id).orElse(0L);
        return stage.log(target).machines().values().stream()
                .flatMap(machine -> ((ChunkStateMachine) machine).tables().volume(id).stream())
                .map(state -> state.volume().slots())
                .anyMatch(slots -> slots.version() == move && slots.completeThrough() >= 0);
    }

    /**
     * The target is recovered empty before it has confirmed the slots. The source has them still.
     */
    private void loseTargetAfterRelease() {
        VolumeId id = stage.create(source, Volume.MIN_EXTENT_BYTES);
        stage.fill(id);
        VolumeId clone = stage.cloneOf(id, Optional.empty());
        stage.fill(clone);
        rest();

        FakeGroup lost = stage.log(target);
        BooleanSupplier isReleased =
                () ->
                        stage.moveOf(id)
                                .filter(
                                        move ->
                                                !move.phase().isShared()
                                                        && move.owner(stage.volume(id))
                                                                .equals(target))
                                .isPresent();
        cluster.atMap(isReleased, () -> lost.holdBack(lost.holders()));
        long slotBits = world.chance(0.5) ? SlotBits.ALL : EVEN_SLOTS;
        stage.await(
                "the source is released",
                () -> {
                    stage.beginMove(id, source, target, slotBits);
                    return isReleased.getAsBoolean();
                });
        List.of(id, clone)
                .forEach(each -> cluster.model.of(stage.volume(each)).outlasts.add(target));
        stage.destroy(lost, Optional.empty());
        if (world.chance(0.3)) {
            stage.destroy(
                    stage.log(source),
                    Optional.of(world.oneOf(Stagehand.voters(stage.log(source)))));
            stage.recover(source, false);
            world.pause(3 * World.SECOND);
        }
    }

    /** A guest's attachment outlasts the recovery of a group that its volume has left. */
    private void keepOldMap() {
        VolumeId id = stage.create(source, Volume.MIN_EXTENT_BYTES);
        rest();
        Optional<UUID> survivor =
                Optional.of(stage.holdBackOne(stage.log(source))).filter(any -> world.chance(0.7));
        stage.use(
                id,
                disk -> {
                    cluster.network.withhold(guest.process.name(), Opcode.GET_MAP, World.FOREVER);
                    stage.move(id, source, target, SlotBits.ALL);
                    stage.destroy(stage.log(source), survivor);
                    stage.recover(source, survivor.isEmpty());
                    cluster.network.withhold(
                            guest.process.name(), Opcode.GET_MAP, world.now() + 10 * World.SECOND);
                    stage.write(id, disk, Model.FIRST_HOT);
                });
    }
}
