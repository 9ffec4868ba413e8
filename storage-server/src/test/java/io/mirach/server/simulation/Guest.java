package io.mirach.server.simulation;

import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.SimulatedClients;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A real client that attaches volumes, and checks all that it reads. */
final class Guest {
    private static final Set<ErrorCode> ENDS_OF_ACCESS =
            Set.of(ErrorCode.FENCED, ErrorCode.NO_SUCH_VOLUME, ErrorCode.NO_SUCH_SNAPSHOT);

    final SimulatedProcess process;
    final MirachClient client;
    private final SimulatedCluster cluster;
    private final World world;
    private final Model model;

    Guest(SimulatedCluster cluster, String name) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.model = cluster.model;
        this.process = new SimulatedProcess(world, name);
        this.client =
                process.call(
                        () ->
                                Scheduler.join(
                                        SimulatedClients.connect(
                                                name,
                                                cluster.network,
                                                process.newThread(),
                                                cluster::map)));
    }

    /** Uses one volume or snapshot for a while. */
    void act() {
        List<Volume> volumes = existing();
        if (volumes.isEmpty()) {
            return;
        }
        Volume volume = world.oneOf(volumes);
        if (!volume.snapshots().isEmpty() && world.chance(0.3)) {
            readSnapshot(volume, world.oneOf(volume.snapshots()));
        } else {
            attach(
                    volume,
                    world.chance(0.5),
                    disk -> {
                        CompletableFuture<Void> other = process.start(() -> use(volume, disk));
                        use(volume, disk);
                        Scheduler.join(other);
                    });
        }
    }

    /** Reads every volume and snapshot. The cluster is at rest, so that must succeed. */
    void readAll() {
        for (Volume volume : existing()) {
            ErrorCode code =
                    attach(
                            volume,
                            true,
                            disk -> pairsOf(disk).forEach(pair -> read(volume, disk, pair)));
            world.check(code == ErrorCode.OK, () -> volume.name() + " cannot be read: " + code);
            for (Snapshot snapshot : volume.snapshots()) {
                world.check(
                        !snapshot.visible()
                                || readSnapshot(volume, snapshot) == ErrorCode.OK
                                || snapshot.scheduled(),
                        () -> snapshot + " cannot be read");
            }
        }
    }

    private List<Volume> existing() {
        return cluster.map().volumes().values().stream().filter(Volume::exists).toList();
    }

    private ErrorCode attach(Volume volume, boolean force, Consumer<AttachedVolume> work) {
        return cluster.attempt(
                "attach " + volume.name(),
                () -> {
                    AttachedVolume disk =
                            Scheduler.join(
                                    client.attach(
                                            volume.name(),
                                            new AttachOptions(
                                                    Attachment.Mode.READ_WRITE,
                                                    force,
                                                    Duration.ZERO)));
                    model.of(volume).attached(disk.epoch());
                    work.accept(disk);
                    Scheduler.join(disk.detach());
                });
    }

    private void use(Volume volume, AttachedVolume disk) {
        for (int left = world.random().nextInt(2, 12); left > 0; left--) {
            boolean fenced = model.of(volume).isFenced(disk.epoch());
            int pair = world.oneOf(pairsOf(disk));
            boolean reads = world.chance(0.4);
            ErrorCode code =
                    cluster.attempt(
                            (reads ? "read " : "write ") + volume.name() + " at " + pair,
                            () -> {
                                if (reads) {
                                    read(volume, disk, pair);
                                } else {
                                    write(volume, disk, pair);
                                }
                            });
            if (code != ErrorCode.OK) {
                return;
            }
            world.check(
                    !fenced,
                    () ->
                            disk.epoch()
                                    + " still uses "
                                    + volume.name()
                                    + " after a newer attachment was granted");
            world.pause(world.random().nextLong(200 * World.MS));
        }
    }

    private static List<Integer> pairsOf(VolumeIo disk) {
        return Model.PAIRS.stream().filter(pair -> offset(pair) < disk.sizeBytes()).toList();
    }

    private static long offset(int block) {
        return (long) block * Block.BYTES;
    }

    private void write(Volume volume, AttachedVolume disk, int pair) {
        long value = world.chance(0.15) ? BlockHistory.ZEROES : model.tick();
        int count = world.random().nextInt(1, 3);
        int first = pair + world.random().nextInt(3 - count);
        List<BlockHistory.Write> writes =
                IntStream.range(first, first + count)
                        .mapToObj(block -> model.of(volume).write(disk.epoch(), block, value))
                        .toList();
        await(
                value == BlockHistory.ZEROES
                        ? disk.writeZeroes(offset(first), offset(count), world.chance(0.3))
                        : disk.write(offset(first), Unpooled.wrappedBuffer(filled(value, count))));
        writes.forEach(write -> write.acknowledged(model.tick()));
    }

    static byte[] filled(long value, int blocks) {
        ByteBuffer bytes = ByteBuffer.allocate(blocks * Block.BYTES);
        while (bytes.hasRemaining()) {
            bytes.putLong(value);
        }
        return bytes.array();
    }

    private void read(Volume volume, AttachedVolume disk, int pair) {
        long from = model.tick();
        readPair(disk, pair, (block, value) -> model.of(volume).read(block, value, from));
    }

    private ErrorCode readSnapshot(Volume volume, Snapshot snapshot) {
        SnapshotName name = new SnapshotName(volume.name(), snapshot.name());
        return cluster.attempt(
                "read " + name,
                () -> {
                    try (OpenSnapshot open = Scheduler.join(client.openSnapshot(name))) {
                        Optional<Model.Frozen> content =
                                Optional.ofNullable(model.of(volume).snapshots.get(open.id()));
                        pairsOf(open)
                                .forEach(
                                        pair ->
                                                readPair(
                                                        open,
                                                        pair,
                                                        (block, value) ->
                                                                content.ifPresent(
                                                                        known ->
                                                                                known.read(
                                                                                        block,
                                                                                        value))));
                    }
                });
    }

    private void readPair(VolumeIo disk, int pair, BiConsumer<Integer, Long> found) {
        checkPair(await(disk.read(offset(pair), 2 * Block.BYTES)), disk, pair, found);
    }

    /** Takes the data. */
    void checkPair(ByteBuf data, VolumeIo disk, int pair, BiConsumer<Integer, Long> found) {
        for (int block : List.of(pair, pair + 1)) {
            long value = data.getLong(data.readerIndex());
            world.trace("finds " + value + " in block " + block + " of " + disk.name());
            world.check(
                    Arrays.equals(
                            ByteBufUtil.getBytes(data.readSlice(Block.BYTES)), filled(value, 1)),
                    () -> "block " + block + " of " + disk.name() + " is torn");
            found.accept(block, value);
        }
        data.release();
    }

    /** I/O waits through every fault, and fails only when the access has ended. */
    private <T> T await(CompletableFuture<T> io) {
        try {
            return Scheduler.join(io);
        } catch (CompletionException e) {
            if (!ENDS_OF_ACCESS.contains(FutureFailure.named(e).code())) {
                world.fail(new AssertionError("a guest got an I/O error", e));
            }
            throw e;
        }
    }
}
