package io.mirach.server.simulation;

import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A leader's machine is paused with its clocks. One guest writes through the successor. Another,
 * which shares the volume or has not heard of its fence, reads from the old leader as that resumes.
 * The {@link Model} is not told of these writes, so they come after its last check.
 */
record PausedLeader(SimulatedCluster cluster, Guest reader, Guest writer) {
    private static final long PAUSE_NANOS = 12 * World.SECOND;

    /** Blocks, on a thread of the reader. */
    void strike() {
        cluster.map().volumes().values().stream()
                .filter(Volume::exists)
                .findFirst()
                .ifPresent(volume -> cluster.attempt("pause a leader", () -> strike(volume)));
    }

    private void strike(Volume volume) {
        World world = cluster.world;
        Attachment.Mode mode =
                world.chance(0.5) ? Attachment.Mode.SHARED : Attachment.Mode.READ_WRITE;
        AttachedVolume reading = attach(reader, volume, mode);
        long old = cluster.model.tick();
        long fresh = cluster.model.tick();
        write(reading, old);
        read(reading);

        long endNanos = world.now() + PAUSE_NANOS;
        leaderOf(volume).ifPresent(leader -> pause(leader, endNanos));
        CompletableFuture<Void> written = new CompletableFuture<>();
        CompletableFuture<Void> writing =
                writer.process.start(
                        () ->
                                cluster.attempt(
                                        "write past the paused leader",
                                        () -> {
                                            AttachedVolume disk = attach(writer, volume, mode);
                                            try {
                                                write(disk, fresh);
                                                written.complete(null);
                                            } finally {
                                                Scheduler.join(disk.detach());
                                            }
                                        }));
        world.pause(PAUSE_NANOS - 100 * World.MS);

        boolean isOverwritten = written.isDone();
        ErrorCode code =
                cluster.attempt(
                        "read from the paused leader",
                        () ->
                                world.check(
                                        read(reading) == fresh || !isOverwritten,
                                        () -> "a paused leader returned overwritten data"));
        Scheduler.join(writing);
        if (code != ErrorCode.FENCED) {
            Scheduler.join(reading.detach());
        }
    }

    /** The reader hears nothing of the other nodes meanwhile. */
    private void pause(SimulatedNode leader, long endNanos) {
        long nanos = endNanos - cluster.world.now();
        cluster.world.trace("pauses " + leader.name() + " with its clocks");
        leader.process().suspend(nanos);
        cluster.serving().stream()
                .filter(node -> !node.equals(leader))
                .forEach(node -> cluster.network.cut(reader.process.name(), node.name(), nanos));
    }

    private Optional<SimulatedNode> leaderOf(Volume volume) {
        return cluster.map()
                .volumes()
                .find(volume.id())
                .map(now -> cluster.map().placementGroups().get(now.placementGroupOfExtent(0)))
                .flatMap(group -> cluster.raft.group(group.raftGroupId()))
                .flatMap(FakeGroup::leader)
                .flatMap(
                        dir ->
                                cluster.serving().stream()
                                        .filter(node -> node.disks().contains(dir))
                                        .findFirst());
    }

    private static AttachedVolume attach(Guest guest, Volume volume, Attachment.Mode mode) {
        boolean force = mode == Attachment.Mode.READ_WRITE;
        return Scheduler.join(
                guest.client.attach(volume.name(), new AttachOptions(mode, force, Duration.ZERO)));
    }

    private static void write(AttachedVolume disk, long value) {
        Scheduler.join(disk.write(0, Unpooled.wrappedBuffer(Guest.filled(value, 1))));
    }

    private static long read(AttachedVolume disk) {
        ByteBuf data = Scheduler.join(disk.read(0, Block.BYTES));
        long value = data.readLong();
        data.release();
        return value;
    }
}
