package io.mirach.server.simulation;

import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.host.MappingRequest;
import io.mirach.client.AttachedVolume;
import io.mirach.client.Requester;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.ReservationState;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Registrant;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.ReservationChange.Action;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Two hosts share a volume through two gateways' clients, and preempt each other under writes. */
final class Sharers {
    /**
     * @param aborts what a gateway does for it
     */
    private record Host(Guest gateway, AttachedVolume disk, long key, Aborts aborts) {
        /** For a change that the gateway accepts now. */
        VolumeIo accepting() {
            return disk.forRequester(aborts.requester);
        }
    }

    /** As in a gateway, the map that shows a preempt cancels what was accepted until then. */
    private static final class Aborts {
        Requester requester = new Requester();
        private VolumeAccess known;

        void follow(String host, VolumeAccess now) {
            if (known != null && ReservationState.showsPreempt(host, known, now)) {
                requester.cancel();
                requester = new Requester();
            }
            known = now;
        }
    }

    final List<Guest> gateways;
    private final SimulatedCluster cluster;
    private final World world;
    private final Model model;
    private final List<BlockHistory.Write> writesOfLoser = new ArrayList<>();
    private final Map<Guest, Consumer<ClusterImage>> followers = new HashMap<>();
    private Volume volume;
    private boolean preempted;
    private boolean contending;

    Sharers(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.model = cluster.model;
        this.gateways = List.of(new Guest(cluster, "h1"), new Guest(cluster, "h2"));
        for (Guest gateway : gateways) {
            followers.put(gateway, image -> {});
            gateway.client.onImage(image -> followers.get(gateway).accept(image));
        }
    }

    /** Uses a volume until something fails, or for a few preempts. */
    void act() {
        List<Volume> all =
                cluster.map().volumes().values().stream().filter(Volume::exists).toList();
        if (all.isEmpty()) {
            return;
        }
        volume = world.oneOf(all);
        ErrorCode code =
                cluster.attempt(
                        "share " + volume.name(),
                        () -> {
                            List<Host> hosts = gateways.stream().map(this::connect).toList();
                            for (int left = world.random().nextInt(1, 4); left > 0; left--) {
                                int winner = world.random().nextInt(2);
                                contend(hosts.get(winner), hosts.get(1 - winner));
                            }
                        });
        world.check(
                code != ErrorCode.RESERVATION_CONFLICT,
                () -> "a host got a conflict without a reason");
        while (!clear()) {
            world.pause(World.SECOND);
        }
        world.pause(world.random().nextLong(2 * World.SECOND));
    }

    private Host connect(Guest gateway) {
        map(gateway, Attachment.Mode.SHARED);
        VolumeAccess access = cluster.map().accessTo(volume.id());
        var order =
                access.orderOf(nqn(gateway))
                        .orElseThrow(() -> new MirachException(ErrorCode.FENCED, "not mapped"));
        Aborts aborts = new Aborts();
        followers.put(
                gateway, image -> aborts.follow(nqn(gateway), image.accessTo(order.volume())));
        return new Host(
                gateway,
                at(gateway, () -> gateway.client.takeOver(order, Optional.empty())),
                model.tick(),
                aborts);
    }

    private void contend(Host winner, Host loser) {
        Reservations.Type type = world.oneOf(List.of(Reservations.Type.values()));
        Requester controller = new Requester();
        VolumeIo ofController = loser.disk().forRequester(controller);
        reserve(winner, Action.REGISTER, winner.key(), type);
        reserve(loser, Action.REGISTER, loser.key(), type);
        if (report(loser).type().isPresent()) {
            reserve(loser, Action.CLEAR, 0, type);
            contend(winner, loser);
            return;
        }
        reserve(loser, Action.ACQUIRE, 0, type);
        preempted = false;
        writesOfLoser.clear();
        write(loser, true);
        contending = true;
        CompletableFuture<Void> load = loser.gateway().process.start(() -> keepTrying(loser, type));
        CompletableFuture<Void> late = CompletableFuture.completedFuture(null);
        try {
            world.pause(world.random().nextLong(200 * World.MS));
            VolumeIo accepted = loser.accepting();
            ReservationChange again = change(loser, Action.REGISTER, loser.key(), type);
            late = whileLagging(loser, () -> at(loser.gateway(), () -> accepted.reserve(again)));
            reserve(winner, Action.PREEMPT, loser.key(), type);
            preempted = true;
            writesOfLoser.forEach(write -> write.fenced(model.tick()));
            write(winner, false);
            world.pause(world.random().nextLong(2 * World.SECOND));
        } finally {
            contending = false;
            Scheduler.join(load);
            Scheduler.join(late);
        }
        Reservations now = report(loser);
        world.check(
                now.registrants().stream()
                                .map(Registrant::key)
                                .toList()
                                .equals(List.of(winner.key()))
                        && now.isHeldBy(nqn(winner.gateway())),
                () -> "a preempt has left " + now);
        // Its late writes must not land with its new right either.
        reserve(loser, Action.REGISTER, loser.key(), type);
        read(type.admitsRegistrants() ? loser : winner);
        if (world.chance(0.5)) {
            reserve(winner, Action.RELEASE, 0, type);
            if (world.chance(0.5)) {
                preemptWithoutReservation(winner, loser, type);
            }
            read(loser);
        }
        controller.cancel();
        ErrorCode code =
                cluster.attempt(
                        "a cancelled write",
                        () ->
                                at(
                                        loser.gateway(),
                                        () ->
                                                ofController.write(
                                                        0,
                                                        Unpooled.wrappedBuffer(
                                                                Guest.filled(1, 1)))));
        world.check(code != ErrorCode.OK, () -> "a new epoch has revived a cancelled controller");
    }

    /** Starts a request of a host whose gateway may be frozen or cut off for a while. */
    private CompletableFuture<Void> whileLagging(Host host, Runnable request) {
        SimulatedProcess process = host.gateway().process;
        long nanos = world.random().nextLong(2 * World.SECOND);
        if (world.chance(0.4)) {
            process.freeze(nanos);
        } else if (world.chance(0.7)) {
            cluster.nodes.forEach(
                    node -> cluster.network.cut(process.name(), node.process().name(), nanos));
        }
        return process.start(() -> cluster.attempt("a request that may be late", request));
    }

    /** The loser's write may wait for a new epoch, which would be allowed to write. */
    private void preemptWithoutReservation(Host winner, Host loser, Reservations.Type type) {
        preempted = false;
        writesOfLoser.clear();
        CompletableFuture<Void> late = whileLagging(loser, accept(loser, true));
        try {
            reserve(winner, Action.PREEMPT, loser.key(), type);
            writesOfLoser.forEach(write -> write.fenced(model.tick()));
            read(winner);
        } finally {
            Scheduler.join(late);
        }
    }

    private void keepTrying(Host loser, Reservations.Type type) {
        while (contending) {
            boolean reads = world.chance(0.3);
            boolean excluded = preempted && (!reads || type.name().startsWith("EXCLUSIVE_ACCESS"));
            ErrorCode code =
                    cluster.attempt(
                            "I/O of the loser",
                            reads ? () -> read(loser) : () -> write(loser, true));
            world.check(
                    code != ErrorCode.OK || !excluded,
                    () ->
                            "a preempted host still "
                                    + (reads ? "reads " : "writes ")
                                    + volume.name());
            world.pause(world.random().nextLong(200 * World.MS));
        }
    }

    private static <T> T at(Guest gateway, Supplier<CompletableFuture<T>> request) {
        return gateway.process.call(() -> Scheduler.join(request.get()));
    }

    private static ReservationChange change(
            Host host, Action action, long otherKey, Reservations.Type type) {
        return new ReservationChange(
                action, new UUID(0, 1), Optional.of(host.key()), otherKey, Optional.of(type));
    }

    private void reserve(Host host, Action action, long otherKey, Reservations.Type type) {
        at(host.gateway(), () -> host.accepting().reserve(change(host, action, otherKey, type)));
    }

    private static Reservations report(Host host) {
        return at(host.gateway(), host.disk()::reservations);
    }

    private void write(Host host, boolean loses) {
        accept(host, loses).run();
    }

    /** Returns the rest of the write. */
    private Runnable accept(Host host, boolean loses) {
        VolumeIo accepted = host.accepting();
        long value = model.tick();
        int block = Model.PAIRS.get(0) + world.random().nextInt(2);
        // The model knows no write that begins after the preempt, so no read may find one.
        Optional<BlockHistory.Write> known =
                loses && preempted
                        ? Optional.empty()
                        : Optional.of(model.of(volume).write(host.disk().epoch(), block, value));
        known.filter(any -> loses).ifPresent(writesOfLoser::add);
        ByteBuf data = Unpooled.wrappedBuffer(Guest.filled(value, 1));
        return () -> {
            at(host.gateway(), () -> accepted.write((long) block * Block.BYTES, data));
            known.ifPresent(write -> write.acknowledged(model.tick()));
        };
    }

    private void read(Host host) {
        long from = model.tick();
        int pair = Model.PAIRS.get(0);
        host.gateway()
                .checkBlocks(
                        at(
                                host.gateway(),
                                () -> host.disk().read((long) pair * Block.BYTES, 2 * Block.BYTES)),
                        host.disk(),
                        pair,
                        (block, value) -> model.of(volume).read(block, value, from));
    }

    private static String nqn(Guest gateway) {
        return "nqn." + gateway.process.name();
    }

    private NamedVolume named() {
        String name = cluster.map().volumes().find(volume.id()).orElse(volume).name();
        return new NamedVolume(name, new IfMatch(Set.of(volume.id().value()), any -> false));
    }

    private ErrorCode map(Guest gateway, Attachment.Mode mode) {
        String name = gateway.process.name();
        if (!cluster.map().gateways().containsKey(name)) {
            Gateway record = new Gateway(name, name, List.of(), List.of("nvme://127.0.0.1:4"));
            cluster.attempt("add " + name, () -> cluster.log(new NodeCommand.AddGateway(record)));
        }
        HostOrderRequest request =
                new HostOrderRequest(nqn(gateway), List.of(name), mode, List.of(), true);
        return cluster.order(
                "map for " + name,
                api ->
                        api.hosts()
                                .order(
                                        named(),
                                        MappingRequest.of(request, false),
                                        Optional.empty(),
                                        Duration.ZERO,
                                        Optional.empty()));
    }

    /** An exclusive mapping by force ends the others and their reservations. */
    private boolean clear() {
        Guest last = gateways.get(0);
        return cluster.map().volumes().find(volume.id()).filter(Volume::exists).isEmpty()
                || (map(last, Attachment.Mode.READ_WRITE) == ErrorCode.OK
                        && cluster.order(
                                        "unmap",
                                        api ->
                                                api.hosts()
                                                        .withdraw(
                                                                named(),
                                                                nqn(last),
                                                                Optional.empty(),
                                                                Optional.empty()))
                                == ErrorCode.OK);
    }
}
