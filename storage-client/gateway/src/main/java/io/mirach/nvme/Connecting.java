package io.mirach.nvme;

import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.os.LocalPeers;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A connection until its host is admitted. Whatever else comes, or fails, ends it. */
// Confined to its connection's event loop.
final class Connecting implements Queue {
    static final int MAX_QUEUE_ENTRIES = 128;

    private static final int CONNECT = 1;
    private static final int DATA_BYTES = 1024;
    private static final int ANY_CONTROLLER = 0xffff;
    private static final int MUST_AUTHENTICATE = 1 << 17;
    // What a refusal points at: an offset in the command, or in its data.
    private static final int QUEUE_AT = 42;
    private static final int ENTRIES_AT = 44;
    private static final int IN_DATA = 1 << 16;
    private static final int CONTROLLER_AT = 16;
    private static final int SUBSYSTEM_AT = 256;
    private static final int HOST_AT = 512;

    private record Request(
            Command command, UUID hostId, int controllerId, String subsystem, String host) {
        int queueId() {
            return command.dword10 >>> 16;
        }

        long keepAliveMs() {
            return Integer.toUnsignedLong(command.dword12);
        }

        int entries() {
            return (command.dword11 & 0xffff) + 1;
        }
    }

    private final QueueConnection connection;
    private final SubsystemCatalog catalog;
    private final LocalPeers localPeers;
    private final Executor arithmetic;
    private boolean asked;
    // Whether the peer is root, or the gateway's user, on this host.
    private boolean trusted;
    // Made for this connection, and not yet shown to the host.
    private @Nullable Controller made;

    Connecting(
            QueueConnection connection,
            SubsystemCatalog catalog,
            LocalPeers localPeers,
            Executor arithmetic) {
        this.connection = connection;
        this.catalog = catalog;
        this.localPeers = localPeers;
        this.arithmetic = arithmetic;
    }

    @Override
    public void onCommand(Command command) {
        Status form =
                command.hasData() ? command.bringsData(DATA_BYTES) : Status.INVALID_DESCRIPTOR;
        ByteBuf data = command.takeData();
        try {
            if (asked || !command.isFabrics(CONNECT)) {
                refuse(command, Status.SEQUENCE_ERROR, 0, "one Connect comes first");
            } else if (form != Status.SUCCESS || (command.dword10 & 0xffff) != 0) {
                refuse(command, Status.INCOMPATIBLE_FORMAT, 0, "its Connect has another format");
            } else {
                asked = true;
                judge(
                        new Request(
                                command,
                                new UUID(data.getLong(0), data.getLong(8)),
                                data.getUnsignedShortLE(CONTROLLER_AT),
                                name(data, SUBSYSTEM_AT),
                                name(data, HOST_AT)));
            }
        } finally {
            data.release();
        }
    }

    private static String name(ByteBuf data, int index) {
        int length = data.bytesBefore(index, 256, (byte) 0);
        return data.toString(index, length < 0 ? 256 : length, StandardCharsets.UTF_8);
    }

    private void judge(Request request) {
        if (request.entries() < 2 || request.entries() > MAX_QUEUE_ENTRIES) {
            refuse(request.command(), Status.INVALID_CONNECT, ENTRIES_AT, "a wrong queue size");
        } else {
            RemoteEnd peer = connection.peer();
            connection.after(
                    localPeers.ownerOf(peer.remote(), peer.local()),
                    owner -> {
                        trusted = owner.trusted();
                        if (trusted || peer.plain()) {
                            lookUp(request);
                        } else {
                            refuse(request.command(), Status.INVALID_HOST, 0, "it is not root's");
                        }
                    });
        }
    }

    private void lookUp(Request request) {
        if (request.queueId() == 0) {
            // An old map would refuse a new order, and would shrink the host's disk.
            connection.after(catalog.refresh(), fresh -> admit(request));
        } else {
            admit(request);
        }
    }

    private void admit(Request request) {
        Command command = request.command();
        Subsystem subsystem = catalog.known(request.subsystem()).orElse(null);
        boolean discovers =
                request.queueId() == 0 && request.subsystem().equals(DiscoveryQueue.NQN);
        // First: the CSI plug-in asks whether an order is gone by a Connect that names a
        // controller.
        if (subsystem == null && !discovers) {
            refuse(
                    command,
                    request.queueId() == 0 ? Status.NO_SUCH_SUBSYSTEM : Status.INVALID_CONNECT,
                    IN_DATA | SUBSYSTEM_AT,
                    "no mapping for its subsystem names this gateway");
        } else if (request.queueId() == 0 && request.controllerId() != ANY_CONTROLLER) {
            refuse(
                    command,
                    Status.INVALID_CONNECT,
                    IN_DATA | CONTROLLER_AT,
                    "it names a controller");
        } else if (subsystem == null) {
            discover(request);
        } else if (!subsystem.order().host().equals(request.host())) {
            refuse(command, Status.INVALID_HOST, 0, "it is not the host of " + subsystem);
        } else if (!connection.peer().hasAddressIn(subsystem.order())) {
            refuse(
                    command,
                    Status.INVALID_HOST,
                    0,
                    "its address is not in the mapping " + subsystem);
        } else if (!connection.limits().allow(subsystem.order(), trusted)) {
            refuse(
                    command,
                    Status.INVALID_HOST,
                    0,
                    "this gateway requires authentication, and the mapping "
                            + subsystem
                            + " has no secret; see require-nvme-authentication");
        } else {
            boolean admin = request.queueId() == 0;
            int id = admin ? subsystem.nextControllerId() : request.controllerId();
            authenticate(
                    request,
                    id,
                    List.of(subsystem.order()),
                    (proven, last, answer) -> {
                        proven.forEach(connection::hasProvenSecretOf);
                        if (admin) {
                            create(request, subsystem, id, answer);
                        } else {
                            join(request, subsystem, last, answer);
                        }
                    });
        }
    }

    private void discover(Request request) {
        Visibility visibility =
                new Visibility(
                        catalog, connection.limits(), connection.peer(), trusted, request.host());
        int id = DiscoveryQueue.nextControllerId();
        authenticate(
                request,
                id,
                visibility.guarded(),
                (proven, last, answer) -> {
                    connection.become(
                            new DiscoveryQueue(
                                    connection,
                                    id,
                                    visibility.afterProofOf(proven),
                                    request.keepAliveMs()));
                    answer.run();
                });
    }

    /** If any of the orders has secrets, the host is admitted only after it has proven one. */
    private void authenticate(
            Request request,
            int controllerId,
            List<HostOrder> orders,
            Authentication.Admission admission) {
        Command connect = request.command();
        connection.number(request.queueId(), request.entries());
        Map<HostOrder, CompletableFuture<HostSecrets>> fetching = new LinkedHashMap<>();
        orders.stream()
                .filter(order -> order.secretsVersion().isPresent())
                .forEach(order -> fetching.put(order, catalog.secretsOf(order)));
        if (fetching.isEmpty()) {
            admission.admit(
                    List.of(),
                    connect,
                    () -> connection.answer(connect.id, Status.SUCCESS, controllerId));
            return;
        }
        connection.after(
                CompletableFuture.allOf(fetching.values().toArray(CompletableFuture<?>[]::new)),
                fetched -> {
                    Map<HostOrder, HostSecrets> secrets = new LinkedHashMap<>();
                    fetching.forEach((order, answer) -> secrets.put(order, answer.join()));
                    ChapExchange exchange =
                            new ChapExchange(request.host(), request.subsystem(), secrets);
                    connection.require(
                            new Authentication(connection, exchange, arithmetic, admission));
                    connection.answer(connect.id, Status.SUCCESS, controllerId | MUST_AUTHENTICATE);
                });
    }

    private void create(Request request, Subsystem subsystem, int id, Runnable answer) {
        Controller controller = subsystem.connect(connection, request.hostId(), id);
        if (controller == null) {
            connection.finish();
            return;
        }
        made = controller;
        // The host repeats what its old controller had no answer to, and then goes on writing.
        // Old reads would harm no data, but pile up with each repetition.
        connection.after(
                subsystem.settled(),
                settled -> {
                    connection.become(
                            new AdminQueue(connection, controller, catalog, request.keepAliveMs()));
                    answer.run();
                });
    }

    private void join(Request request, Subsystem subsystem, Command last, Runnable answer) {
        Controller controller = subsystem.controller(request.controllerId());
        if (controller == null || !controller.hostId.equals(request.hostId())) {
            refuse(
                    last,
                    Status.INVALID_CONNECT,
                    IN_DATA | CONTROLLER_AT,
                    "its controller is not there");
            return;
        }
        IoQueue queue = new IoQueue(connection, controller);
        if (controller.join(request.queueId(), queue)) {
            connection.become(queue);
            answer.run();
        } else {
            refuse(last, Status.INVALID_CONNECT, QUEUE_AT, "no such queue is free");
        }
    }

    private void refuse(Command command, Status status, int result, String why) {
        connection.answer(command.id, status, result);
        connection.giveUp(why);
    }

    @Override
    public void onEnd() {
        if (made != null) {
            made.subsystem.disconnect(made, "its host did not wait for it");
        }
    }
}
