package io.mirach.server.simulation;

import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.SimulatedClients;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Doubt;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.trust.Caller;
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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A real client that attaches volumes, and checks all that it reads. */
final class Guest {
    private static final int WRITES_AT_ONCE = 4;

    final SimulatedProcess process;
    final MirachClient client;
    private final SimulatedCluster cluster;
    private final World world;
    private final Model model;
    // As of the last attach or open. A recovery of the meta group since then may end the access.
    private UUID metaGroup;
    // A refusal may be seen long after it came, behind other writes that wait for a leader.
    private long attachedNanos;

    Guest(SimulatedCluster cluster, String name) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.model = cluster.model;
        this.process = new SimulatedProcess(world, name);
        Caller caller = cluster.isEncrypted ? cluster.newOperator(name) : Caller.anyone(name);
        this.client =
                process.call(
                        () ->
                                Scheduler.join(
                                        SimulatedClients.connect(
                                                caller,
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
                        if (world.chance(0.3)) {
                            cluster.attempt(
                                    "overwrite " + volume.name(), () -> overwrite(volume, disk));
                        }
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
                            disk -> {
                                pairsOf(disk).forEach(pair -> read(volume, disk, pair, 2));
                                read(volume, disk, Model.FIRST_HOT, Model.HOT_BLOCKS);
                            });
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

    /** Leaves the blocks of one extent far apart in the log, which is work for the defragmenter. */
    void scatter() {
        existing().stream()
                .findFirst()
                .ifPresent(
                        volume ->
                                attach(
                                        volume,
                                        true,
                                        disk -> {
                                            for (int block = 0;
                                                    block < Model.HOT_BLOCKS / 2;
                                                    block++) {
                                                // The rest of the extent comes in between, and is
                                                // then overwritten.
                                                await(
                                                        volume,
                                                        disk,
                                                        write(
                                                                volume,
                                                                disk,
                                                                Model.FIRST_HOT + block,
                                                                Model.HOT_BLOCKS / 2 - block));
                                            }
                                        }));
    }

    /** Reads a volume that is in doubt, and tries to write to it. */
    void tryDoubted(Volume volume) {
        attach(volume, false, disk -> use(volume, disk));
    }

    private List<Volume> existing() {
        return cluster.map().volumes().values().stream().filter(Volume::exists).toList();
    }

    private ErrorCode attach(Volume volume, boolean force, Consumer<AttachedVolume> work) {
        metaGroup = cluster.map().metaGroupId();
        attachedNanos = world.now();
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
                                    read(volume, disk, pair, 2);
                                } else {
                                    int count = world.random().nextInt(1, 3);
                                    await(
                                            volume,
                                            disk,
                                            write(
                                                    volume,
                                                    disk,
                                                    pair + world.random().nextInt(3 - count),
                                                    count));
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

    /** Leaves the hot blocks scattered over segments, among garbage. */
    private void overwrite(Volume volume, AttachedVolume disk) {
        for (int rounds = world.random().nextInt(2, 7); rounds > 0; rounds--) {
            List<CompletableFuture<Void>> writes = new ArrayList<>();
            // Each in a part of its own, since the order of writes under way is open.
            int part = Model.HOT_BLOCKS / WRITES_AT_ONCE;
            for (int i = 0; i < WRITES_AT_ONCE; i++) {
                int count = world.random().nextInt(1, part);
                writes.add(
                        write(
                                volume,
                                disk,
                                Model.FIRST_HOT
                                        + i * part
                                        + world.random().nextInt(part - count + 1),
                                count));
            }
            writes.forEach(write -> world.await(write, World.FOREVER));
            writes.forEach(write -> await(volume, disk, write));
        }
        read(volume, disk, Model.FIRST_HOT, Model.HOT_BLOCKS);
    }

    private CompletableFuture<Void> write(
            Volume volume, AttachedVolume disk, int first, int count) {
        long value = world.chance(0.15) ? BlockHistory.ZEROES : model.tick();
        List<BlockHistory.Write> writes =
                IntStream.range(first, first + count)
                        .mapToObj(block -> model.of(volume).write(disk.epoch(), block, value))
                        .toList();
        CompletableFuture<Void> done =
                value == BlockHistory.ZEROES
                        ? disk.writeZeroes(offset(first), offset(count), world.chance(0.3))
                        : disk.write(offset(first), Unpooled.wrappedBuffer(filled(value, count)));
        return done.thenRun(
                () -> {
                    checkAccepted(volume);
                    writes.forEach(write -> write.acknowledged(model.tick()));
                });
    }

    /**
     * A write has succeeded, so the mark that the volume had before it was attached must be gone.
     */
    private void checkAccepted(Volume attached) {
        world.check(
                Doubt.of(attached).isEmpty()
                        || !Doubt.of(attached).equals(model.of(attached).doubt())
                        || !cluster.map().metaGroupId().equals(metaGroup),
                () -> attached.name() + " has taken a write, and nobody has accepted it");
    }

    static byte[] filled(long value, int blocks) {
        byte[] bytes = new byte[blocks * Block.BYTES];
        ByteBuffer.wrap(bytes).putLong(value);
        for (int done = Long.BYTES; done < bytes.length; done *= 2) {
            System.arraycopy(bytes, 0, bytes, done, Math.min(done, bytes.length - done));
        }
        return bytes;
    }

    private void read(Volume volume, AttachedVolume disk, int first, int count) {
        long from = model.tick();
        ByteBuf data = await(volume, disk, disk.read(offset(first), count * Block.BYTES));
        checkBlocks(data, disk, first, (block, value) -> model.of(volume).read(block, value, from));
    }

    private ErrorCode readSnapshot(Volume volume, Snapshot snapshot) {
        SnapshotName name = new SnapshotName(volume.name(), snapshot.name());
        metaGroup = cluster.map().metaGroupId();
        attachedNanos = world.now();
        return cluster.attempt(
                "read " + name,
                () -> {
                    try (OpenSnapshot open = Scheduler.join(client.openSnapshot(name))) {
                        pairsOf(open).forEach(pair -> read(volume, open, pair, 2));
                        read(volume, open, Model.FIRST_HOT, Model.HOT_BLOCKS);
                    }
                });
    }

    private void read(Volume volume, OpenSnapshot open, int first, int count) {
        BooleanSupplier isGone =
                () ->
                        cluster.map()
                                        .volumes()
                                        .find(volume.id())
                                        .filter(Volume::exists)
                                        .flatMap(now -> now.snapshot(open.id()))
                                        .filter(Snapshot::visible)
                                        .isEmpty()
                                || cluster.trashedAtNanos.getOrDefault(volume.id(), -1L)
                                        >= attachedNanos;
        List<UUID> before = raftGroups();
        ByteBuf data = await(open.read(offset(first), count * Block.BYTES), isGone);
        // A part of a read that spans a recovery may have been answered before the loss.
        boolean mayBeOld = !raftGroups().equals(before);
        List<Integer> written = new ArrayList<>();
        checkBlocks(
                data,
                open,
                first,
                (block, value) -> {
                    model.of(volume).readSnapshot(open.id(), block, value, mayBeOld);
                    if (value != BlockHistory.ZEROES) {
                        written.add(block);
                    }
                });
        if (!written.isEmpty()) {
            VolumeIo.Allocation told =
                    await(open.allocation(offset(first), offset(count), count), isGone);
            world.check(
                    !raftGroups().equals(before)
                            || written.stream()
                                    .allMatch(
                                            block ->
                                                    block >= told.coveredEndBlock()
                                                            || told.allocated().stream()
                                                                    .anyMatch(
                                                                            run ->
                                                                                    run.firstBlock()
                                                                                                    <= block
                                                                                            && block
                                                                                                    < run
                                                                                                            .endBlock())),
                    () ->
                            open.name()
                                    + " has the blocks "
                                    + written
                                    + ", but its status is "
                                    + told);
        }
    }

    /** They change with each recovery. */
    private List<UUID> raftGroups() {
        return Stream.concat(
                        Stream.of(cluster.map().metaGroupId()),
                        cluster.map().placementGroups().values().stream()
                                .map(PlacementGroup::raftGroupId))
                .toList();
    }

    /** Takes the data. */
    void checkBlocks(ByteBuf data, VolumeIo disk, int first, BiConsumer<Integer, Long> found) {
        IntStream.range(first, first + data.readableBytes() / Block.BYTES)
                .forEach(
                        block -> {
                            long value = data.getLong(data.readerIndex());
                            world.trace(
                                    "finds " + value + " in block " + block + " of " + disk.name());
                            world.check(
                                    Arrays.equals(
                                            ByteBufUtil.getBytes(data.readSlice(Block.BYTES)),
                                            filled(value, 1)),
                                    () -> "block " + block + " of " + disk.name() + " is torn");
                            found.accept(block, value);
                        });
        data.release();
    }

    private <T> T await(Volume volume, AttachedVolume disk, CompletableFuture<T> io) {
        return await(
                io,
                () ->
                        cluster.map()
                                .accessTo(volume.id())
                                .held()
                                .noneMatch(held -> held.epoch().equals(disk.epoch())),
                () -> model.of(volume).wasInDoubtSince(attachedNanos));
    }

    private <T> T await(CompletableFuture<T> read, BooleanSupplier accessHasEnded) {
        return await(read, accessHasEnded, () -> false);
    }

    /**
     * I/O waits through every fault. It fails only if a disk is full, the volume is in doubt, or
     * the access has ended in the committed map.
     */
    private <T> T await(
            CompletableFuture<T> io, BooleanSupplier accessHasEnded, BooleanSupplier wasInDoubt) {
        try {
            return Scheduler.join(io);
        } catch (CompletionException e) {
            boolean hasCause =
                    switch (FutureFailure.named(e).code()) {
                        case FENCED, NO_SUCH_VOLUME, NO_SUCH_SNAPSHOT ->
                                accessHasEnded.getAsBoolean()
                                        || cluster.wasKeyDisabledSince(attachedNanos)
                                        || !cluster.map().metaGroupId().equals(metaGroup);
                        case READ_ONLY -> wasInDoubt.getAsBoolean();
                        case NO_SPACE -> cluster.disks.wereFilledSince(attachedNanos);
                        default -> false;
                    };
            if (!hasCause) {
                world.fail(new AssertionError("a guest got an I/O error without a cause", e));
            }
            throw e;
        }
    }
}
