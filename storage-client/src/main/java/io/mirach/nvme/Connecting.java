package io.mirach.nvme;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A connection until its Connect is answered. Whatever else comes, or fails, ends it. */
// Confined to its connection's event loop.
final class Connecting implements Queue {
    static final int MAX_QUEUE_ENTRIES = 128;

    private static final int CONNECT = 1;
    private static final int DATA_BYTES = 1024;
    private static final int ANY_CONTROLLER = 0xffff;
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

        int entries() {
            return (command.dword11 & 0xffff) + 1;
        }
    }

    private final QueueConnection connection;
    private final SubsystemCatalog catalog;
    private final LocalPeers localPeers;
    private boolean asked;
    private boolean ended;
    // Made for this connection, and not yet shown to the host.
    private @Nullable Controller made;

    Connecting(QueueConnection connection, SubsystemCatalog catalog, LocalPeers localPeers) {
        this.connection = connection;
        this.catalog = catalog;
        this.localPeers = localPeers;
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
        } else if (connection.peer().plain()) {
            lookUp(request);
        } else {
            after(
                    localPeers.isTrusted(connection.peer()),
                    trusted -> {
                        if (trusted) {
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
            after(catalog.refresh(), fresh -> admit(request));
        } else {
            admit(request);
        }
    }

    private void admit(Request request) {
        Command command = request.command();
        Subsystem subsystem = catalog.known(request.subsystem()).orElse(null);
        if (subsystem == null) {
            refuse(
                    command,
                    request.queueId() == 0 ? Status.NO_SUCH_SUBSYSTEM : Status.INVALID_CONNECT,
                    IN_DATA | SUBSYSTEM_AT,
                    "no order for its subsystem names this gateway");
        } else if (!subsystem.order().host().equals(request.host())) {
            refuse(command, Status.INVALID_HOST, 0, "it is not the host of " + subsystem);
        } else if (!connection.peer().isAdmittedBy(subsystem.order())) {
            refuse(command, Status.INVALID_HOST, 0, "its address is not in the order " + subsystem);
        } else if (request.queueId() != 0) {
            join(request, subsystem);
        } else if (request.controllerId() != ANY_CONTROLLER) {
            refuse(
                    command,
                    Status.INVALID_CONNECT,
                    IN_DATA | CONTROLLER_AT,
                    "it names a controller");
        } else {
            create(request, subsystem);
        }
    }

    private void create(Request request, Subsystem subsystem) {
        Controller controller = subsystem.connect(connection, request.hostId());
        if (controller == null) {
            connection.finish();
            return;
        }
        made = controller;
        long keepAliveMs = Integer.toUnsignedLong(request.command().dword12);
        // The host repeats what its old controller had no answer to, and then goes on writing.
        // Old reads would harm no data, but pile up with each repetition.
        after(
                subsystem.settled(),
                settled ->
                        accept(
                                request,
                                controller,
                                new AdminQueue(connection, controller, catalog, keepAliveMs)));
    }

    private void join(Request request, Subsystem subsystem) {
        Controller controller = subsystem.controller(request.controllerId());
        if (controller == null || !controller.hostId.equals(request.hostId())) {
            refuse(
                    request.command(),
                    Status.INVALID_CONNECT,
                    IN_DATA | CONTROLLER_AT,
                    "its controller is not there");
            return;
        }
        IoQueue queue = new IoQueue(connection, controller);
        if (controller.join(request.queueId(), queue)) {
            accept(request, controller, queue);
        } else {
            refuse(request.command(), Status.INVALID_CONNECT, QUEUE_AT, "no such queue is free");
        }
    }

    private void accept(Request request, Controller controller, Queue queue) {
        connection.become(queue, request.queueId(), request.entries());
        connection.answer(request.command().id, Status.SUCCESS, controller.id);
    }

    /** In doubt the connection is closed: the host tries again, and keeps its disk. */
    private <T> void after(CompletableFuture<T> step, Consumer<T> next) {
        step.whenComplete(
                (value, failure) ->
                        connection.onLoop(
                                () -> {
                                    if (ended) {
                                        return;
                                    }
                                    if (failure == null) {
                                        next.accept(value);
                                    } else {
                                        connection.giveUp("it cannot be judged: " + failure);
                                    }
                                }));
    }

    private void refuse(Command command, Status status, int result, String why) {
        connection.answer(command.id, status, result);
        connection.giveUp(why);
    }

    @Override
    public void onEnd() {
        ended = true;
        if (made != null) {
            made.subsystem.disconnect(made, "its host did not wait for it");
        }
    }
}
