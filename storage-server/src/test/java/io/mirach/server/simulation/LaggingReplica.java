package io.mirach.server.simulation;

import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment.Mode;
import io.mirach.model.Block;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A guest reads without pause from a near follower, which then stops applying. Each story changes
 * the block in another way, and the {@link Model} checks every read.
 */
final class LaggingReplica {
    // The last block of a cell, and the first of the next one, in one extent.
    private static final int BLOCK = Model.PAIRS.get(0);
    private static final int EXTENT_BYTES = 2 * Volume.MIN_EXTENT_BYTES;
    // Longer than a permit lasts.
    private static final long AFTERMATH_NANOS = 2 * World.SECOND;

    private final SimulatedCluster cluster;
    private final World world;
    private final Guest rival;
    private final Runnable awaitRest;
    private final Stagehand stage;
    // Those of the present story.
    private VolumeId volume;
    private PlacementGroupId home;
    private PlacementGroupId other;
    private UUID lagging;
    private Guest reader;
    private AttachedVolume disk;
    private boolean reading;

    LaggingReplica(SimulatedCluster cluster, Guest rival, Runnable awaitRest) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.rival = rival;
        this.awaitRest = awaitRest;
        this.stage = new Stagehand(cluster, rival);
    }

    void run() {
        List<PlacementGroupId> groups =
                new ArrayList<>(
                        cluster.map().placementGroups().values().stream()
                                .filter(group -> group.poolName().equals(Pool.DEFAULT))
                                .map(PlacementGroup::id)
                                .toList());
        home = groups.remove(world.random().nextInt(groups.size()));
        other = world.oneOf(groups);
        volume = stage.create(home, EXTENT_BYTES);
        tell("own write", Mode.READ_WRITE, this::writeOwn);
        tell("unanswered write", Mode.READ_WRITE, this::overlapOwnWrite);
        tell("second writer", Mode.SHARED, this::letAnotherWrite);
        tell("takeover", Mode.READ_WRITE, this::takeOver);
        tell("takeover at a new leader", Mode.READ_WRITE, this::takeOverAtNewLeader);
        tell("slot that returns at once", Mode.READ_WRITE, this::moveOneAwayAndBack);
        tell("slots that return", Mode.READ_WRITE, this::moveAwayAndBack);
        tell("takeover after a move", Mode.READ_WRITE, this::takeOverAfterMove);
    }

    private void tell(String name, Mode mode, Runnable story) {
        awaitRest.run();
        world.trace("begins the story of a " + name);
        FakeGroup log = stage.log(home);
        lagging =
                world.oneOf(
                        Stagehand.voters(log).stream()
                                .filter(
                                        dir ->
                                                !log.leader().equals(Optional.of(dir))
                                                        && !stage.group(home)
                                                                .preferredLeader()
                                                                .equals(dir))
                                .toList());
        reader = new Guest(cluster, cluster.newName("near"));
        cluster.network.placeNear(
                reader.process.name(), cluster.map().nodeOfDataDir(lagging).orElseThrow().name());
        disk = attach(reader, mode);
        writeOwn();
        long before = cluster.network.followerReads();
        reading = true;
        CompletableFuture<Void> reads = reader.process.start(this::keepReading);
        stage.await("the follower answers", () -> cluster.network.followerReads() > before);

        log.stallApplying(List.of(lagging));
        story.run();
        world.pause(AFTERMATH_NANOS);

        reading = false;
        deafen(0);
        Scheduler.join(reads);
        log.stallApplying(List.of());
        reader.process.call(() -> cluster.attempt("detach", () -> Scheduler.join(disk.detach())));
        reader.process.crash(reader.client::close);
    }

    private void writeOwn() {
        write(reader, disk, BLOCK);
    }

    /**
     * The follower lacks the next block, so the leader answers reads of both, with the new write.
     */
    private void overlapOwnWrite() {
        write(reader, disk, BLOCK + 1);
        cluster.network.withhold(
                reader.process.name(), Opcode.WRITE, world.now() + World.SECOND / 2);
        CompletableFuture<Void> written =
                reader.process.start(() -> stage.write(volume, disk, BLOCK));
        while (!written.isDone()) {
            reader.process.call(() -> read(2));
        }
    }

    /** Afterwards the reader is alone again, as it is in the follower's admission. */
    private void letAnotherWrite() {
        AttachedVolume beside = attach(rival, Mode.SHARED);
        write(rival, beside, BLOCK);
        world.pause(world.random().nextLong(World.SECOND));
        detach(beside);
    }

    private void takeOver() {
        deafen(World.SECOND * 60);
        AttachedVolume taken = attach(rival, Mode.READ_WRITE);
        write(rival, taken, BLOCK);
        detach(taken);
    }

    private void takeOverAtNewLeader() {
        FakeGroup log = stage.log(home);
        Stagehand.voters(log).stream()
                .filter(dir -> !dir.equals(lagging) && !log.leader().equals(Optional.of(dir)))
                .findFirst()
                .ifPresent(log::handOver);
        takeOver();
    }

    private void moveAwayAndBack() {
        stage.move(volume, home, other, SlotBits.ALL);
        writeOwn();
        stage.beginMove(volume, other, home, SlotBits.ALL);
        awaitRelease();
    }

    /** Its group keeps other slots, so no move waits for the permit. */
    private void moveOneAwayAndBack() {
        long slot = SlotBits.ofExtent((long) BLOCK * Block.BYTES / EXTENT_BYTES);
        stage.beginMove(volume, home, other, slot);
        stage.await("the move ends", World.MS, () -> stage.moveOf(volume).isEmpty());
        writeOwn();
        stage.beginMove(volume, other, home, slot);
        awaitRelease();
    }

    private void takeOverAfterMove() {
        deafen(World.SECOND * 60);
        stage.beginMove(volume, home, other, SlotBits.ALL);
        awaitRelease();
        takeOver();
    }

    private void awaitRelease() {
        stage.await(
                "the source is released",
                World.MS,
                () ->
                        stage.moveOf(volume)
                                .filter(
                                        move ->
                                                move.phase() == SlotMove.Phase.JOINING
                                                        || move.phase().isShared())
                                .isEmpty());
    }

    /** For so long, the reader hears of no fence and of no move but from the group. */
    private void deafen(long nanos) {
        for (Opcode opcode : List.of(Opcode.GET_MAP, Opcode.RENEW_ATTACHMENTS)) {
            cluster.network.withhold(reader.process.name(), opcode, world.now() + nanos);
        }
    }

    private void keepReading() {
        while (reading && read(1) == ErrorCode.OK) {
            world.pause(world.random().nextLong(20 * World.MS));
        }
    }

    private ErrorCode read(int blocks) {
        long from = cluster.model.tick();
        ErrorCode code =
                cluster.attempt(
                        "read nearby",
                        () ->
                                reader.checkBlocks(
                                        Scheduler.join(
                                                disk.read(
                                                        (long) BLOCK * Block.BYTES,
                                                        blocks * Block.BYTES)),
                                        disk,
                                        BLOCK,
                                        (block, value) ->
                                                cluster.model
                                                        .of(stage.volume(volume))
                                                        .read(block, value, from)));
        world.check(
                code == ErrorCode.OK
                        || (code == ErrorCode.FENCED
                                && cluster.map()
                                        .accessTo(volume)
                                        .held()
                                        .noneMatch(held -> held.epoch().equals(disk.epoch()))),
                () -> "a near read got " + code);
        return code;
    }

    private AttachedVolume attach(Guest guest, Mode mode) {
        AttachOptions options = new AttachOptions(mode, mode == Mode.READ_WRITE, Duration.ZERO);
        return guest.process.call(
                () -> Scheduler.join(guest.client.attach(stage.volume(volume).name(), options)));
    }

    private void write(Guest guest, AttachedVolume by, int block) {
        Scheduler.join(guest.process.start(() -> stage.write(volume, by, block)));
    }

    private void detach(AttachedVolume ofRival) {
        rival.process.call(() -> Scheduler.join(ofRival.detach()));
    }
}
