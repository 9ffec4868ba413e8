package io.mirach.server.simulation;

import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.host.MappingRequest;
import io.mirach.client.AttachOptions;
import io.mirach.client.AttachedVolume;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A guest migrates between two gateways, or between two hosts. Migrations fail, are slow or
 * complete. Others may take the volume by force, but from both sides at once: the side where the
 * guest runs never loses it to the other.
 */
final class Migrator {
    private static final Duration WINDOW = Duration.ofMillis(500);

    /** One end of one migration. */
    private final class Side {
        final Guest gateway;
        final String nqn = cluster.newName("nqn.m");
        final List<BlockHistory.Write> writes = new ArrayList<>();
        AttachedVolume disk;

        Side(Guest gateway) {
            this.gateway = gateway;
        }

        <T> T call(Supplier<CompletableFuture<T>> request) {
            return gateway.process.call(() -> Scheduler.join(request.get()));
        }
    }

    final List<Guest> gateways;
    private final SimulatedCluster cluster;
    private final World world;
    private final Model model;
    private final Tally tally;
    private Volume volume;
    private boolean ofHosts;
    private boolean wasTaken;

    Migrator(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.model = cluster.model;
        this.tally = model.tally;
        this.gateways = List.of(new Guest(cluster, "m1"), new Guest(cluster, "m2"));
    }

    void act() {
        List<Volume> all =
                cluster.map().volumes().values().stream().filter(Volume::exists).toList();
        if (all.isEmpty()) {
            return;
        }
        volume = world.oneOf(all);
        ofHosts = world.chance(0.5);
        wasTaken = false;
        Side source = new Side(gateways.get(0));
        Side destination = new Side(gateways.get(1));
        cluster.attempt("migrate " + volume.name(), () -> migrate(source, destination));
        for (Side side : List.of(source, destination)) {
            while (!leave(side) && ofHosts) {
                world.pause(World.SECOND);
            }
        }
        world.pause(world.random().nextLong(World.SECOND));
    }

    private void migrate(Side source, Side destination) {
        if (ofHosts) {
            // Shared is how the drivers of 0.6.0 have left their guests.
            map(
                    source,
                    world.chance(0.3) ? Attachment.Mode.SHARED : Attachment.Mode.READ_WRITE,
                    false);
        }
        connect(source, AttachOptions.forced(Attachment.Mode.READ_WRITE));
        write(source);
        if (ofHosts) {
            map(destination, Attachment.Mode.READ_WRITE, true);
        }
        connect(destination, AttachOptions.migrating(WINDOW));
        if (!isHeld(source)) {
            return;
        }
        // Often for longer than the window, and the destination probes its disk meanwhile.
        running(
                source,
                destination,
                () -> {
                    for (int left = world.random().nextInt(1, 5); left > 0; left--) {
                        world.pause(world.random().nextLong(World.SECOND));
                        write(source);
                        read(destination);
                        if (world.chance(0.15)) {
                            boolean ofSource = world.chance(0.5);
                            restart(
                                    ofSource ? source : destination,
                                    ofSource ? destination : source);
                        }
                    }
                });
        if (world.chance(0.4)) {
            fail(source, destination);
        } else {
            complete(source, destination);
        }
    }

    /** Others may come and go before the request arrives. The side then attaches alone. */
    private void restart(Side side, Side other) {
        connect(side, AttachOptions.of(Attachment.Mode.READ_WRITE));
        wasTaken = !isHeld(other);
        if (wasTaken) {
            throw new MirachException(ErrorCode.FENCED, "taken meanwhile");
        }
    }

    private void fail(Side source, Side destination) {
        if (leave(destination)) {
            write(source);
            read(source);
            tally.failedMigration();
        }
    }

    private void complete(Side source, Side destination) {
        running(
                destination,
                source,
                () -> {
                    for (int left = world.random().nextInt(3); left > 0; left--) {
                        read(destination);
                        world.pause(world.random().nextLong(World.SECOND));
                    }
                    if (world.chance(0.3)) {
                        leave(source);
                    }
                    // The platform may be wrong, and the guest still run at the source.
                    CompletableFuture<Void> late =
                            source.gateway.process.start(
                                    () -> cluster.attempt("a late write", () -> write(source)));
                    try {
                        write(destination);
                        source.writes.forEach(write -> write.fenced(model.tick()));
                        world.check(
                                cluster.attempt("a write of the former source", () -> write(source))
                                        != ErrorCode.OK,
                                () -> "both sides of a migration write " + volume.name());
                        read(destination);
                    } finally {
                        Scheduler.join(late);
                    }
                    tally.migrated();
                });
    }

    private void running(Side guest, Side other, Runnable work) {
        try {
            work.run();
        } finally {
            boolean keeps =
                    ofHosts
                            ? access().orderOf(guest.nqn).isPresent()
                            : access().heldBy(guest.gateway.process.name()).isPresent();
            world.check(
                    keeps || wasTaken || !isHeld(other),
                    () -> "a migration has fenced the running guest of " + volume.name());
        }
    }

    private VolumeAccess access() {
        return cluster.map().accessTo(volume.id());
    }

    private boolean isHeld(Side side) {
        return access().attachment(side.disk.epoch()).filter(Attachment::held).isPresent();
    }

    private void connect(Side side, AttachOptions options) {
        if (ofHosts) {
            HostOrder order =
                    access().orderOf(side.nqn)
                            .orElseThrow(() -> new MirachException(ErrorCode.FENCED, "not mapped"));
            var held = access().heldFor(side.nqn).map(Attachment::epoch);
            side.disk = side.call(() -> side.gateway.client.takeOver(order, held));
        } else {
            side.disk = side.call(() -> side.gateway.client.attach(volume.name(), options));
            if (!isHeld(side)) {
                // It may also be another volume that has the name by now.
                throw new MirachException(ErrorCode.FENCED, "taken at once");
            }
        }
    }

    private void map(Side side, Attachment.Mode mode, boolean migrates) {
        String name = side.gateway.process.name();
        if (!cluster.map().gateways().containsKey(name)) {
            cluster.log(
                    new NodeCommand.AddGateway(
                            new Gateway(name, name, List.of(), List.of("nvme://127.0.0.1:4"))));
        }
        MappingRequest request =
                MappingRequest.of(
                        new HostOrderRequest(side.nqn, List.of(name), mode, List.of(), !migrates),
                        migrates);
        ErrorCode code =
                cluster.order(
                        "map for " + side.nqn,
                        api ->
                                api.hosts()
                                        .order(
                                                named(),
                                                request,
                                                Optional.empty(),
                                                Duration.ZERO,
                                                Optional.empty()));
        if (code != ErrorCode.OK) {
            throw new MirachException(code, "not mapped");
        }
    }

    private boolean leave(Side side) {
        if (!ofHosts) {
            return side.disk == null
                    || cluster.attempt("detach", () -> side.call(side.disk::detach))
                            == ErrorCode.OK;
        }
        return cluster.map().volumes().find(volume.id()).filter(Volume::exists).isEmpty()
                || cluster.order(
                                "unmap for " + side.nqn,
                                api ->
                                        api.hosts()
                                                .withdraw(
                                                        named(),
                                                        side.nqn,
                                                        Optional.empty(),
                                                        Optional.empty()))
                        == ErrorCode.OK;
    }

    private NamedVolume named() {
        String name = cluster.map().volumes().find(volume.id()).orElse(volume).name();
        return new NamedVolume(name, new IfMatch(Set.of(volume.id().value()), any -> false));
    }

    private void write(Side side) {
        long value = model.tick();
        int block = Model.PAIRS.get(0) + world.random().nextInt(2);
        BlockHistory.Write write = model.of(volume).write(side.disk.epoch(), block, value);
        side.writes.add(write);
        side.call(
                () ->
                        side.disk.write(
                                (long) block * Block.BYTES,
                                Unpooled.wrappedBuffer(Guest.filled(value, 1))));
        write.acknowledged(model.tick());
    }

    private void read(Side side) {
        long from = model.tick();
        int pair = Model.PAIRS.get(0);
        side.gateway.checkBlocks(
                side.call(() -> side.disk.read((long) pair * Block.BYTES, 2 * Block.BYTES)),
                side.disk,
                pair,
                (block, value) -> model.of(volume).read(block, value, from));
    }
}
