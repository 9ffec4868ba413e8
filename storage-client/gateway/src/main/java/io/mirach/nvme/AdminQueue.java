package io.mirach.nvme;

import io.netty.buffer.Unpooled;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The admin queue of an I/O controller. No command waits for memory or for a volume's limits. */
// Confined to its connection's event loop.
final class AdminQueue extends AdminCommands {

    private static final int QUEUE_COUNT = 0x07;
    private static final int HOST_IDENTIFIER = 0x81;
    private static final int RESERVATION_MASK = 0x82;
    private static final int RESERVATION_PERSISTENCE = 0x83;

    private static final int RETAIN_EVENT = 1 << 15;

    private final Controller controller;
    private final Subsystem subsystem;
    private final SubsystemCatalog catalog;
    private final InertFeatures inert = new InertFeatures();

    AdminQueue(
            QueueConnection connection,
            Controller controller,
            SubsystemCatalog catalog,
            long keepAliveMs) {
        super(connection, keepAliveMs);
        this.controller = controller;
        this.subsystem = controller.subsystem;
        this.catalog = catalog;
    }

    @Override
    void enable() {
        controller.enable();
    }

    @Override
    void endIo() {
        controller.endIo();
    }

    @Override
    boolean isSettling() {
        return controller.isSettling();
    }

    @Override
    boolean requestEvent(int commandId) {
        return controller.requestEvent(commandId);
    }

    @Override
    void enableNotices(int bits) {
        controller.enableNotices(bits);
    }

    @Override
    void otherFeature(Command command, int feature, boolean sets) {
        switch (feature) {
            case QUEUE_COUNT -> {
                if (sets
                        && ((command.dword11 & 0xffff) == 0xffff
                                || (command.dword11 >>> 16) == 0xffff)) {
                    fail(command, Status.INVALID_FIELD);
                } else {
                    // As many submission as completion queues, each counted from 0.
                    succeed(command, (controller.maxIoQueues - 1) * 0x1_0001L);
                }
            }
            case HOST_IDENTIFIER -> hostIdentifier(command, sets);
            case RESERVATION_MASK, RESERVATION_PERSISTENCE ->
                    reservationFeature(command, feature, sets);
            default -> {
                OptionalInt result =
                        sets
                                ? inert.set(feature, command.dword11)
                                : inert.get(feature, command.dword11);
                result.ifPresentOrElse(
                        value -> succeed(command, Integer.toUnsignedLong(value)),
                        () -> fail(command, Status.INVALID_FIELD));
            }
        }
    }

    private void reservationFeature(Command command, int feature, boolean sets) {
        if (!subsystem.hasReservations()) {
            fail(command, Status.INVALID_FIELD);
        } else if (feature == RESERVATION_MASK) {
            if (sets) {
                controller.reservationLog.setMask(command.dword11);
            }
            succeed(command, controller.reservationLog.mask());
        } else if (sets && (command.dword11 & 1) == 0) {
            fail(command, Status.FEATURE_NOT_CHANGEABLE);
        } else {
            succeed(command, 1);
        }
    }

    /** Over fabrics it has 128 bits, and only Connect sets it. */
    private void hostIdentifier(Command command, boolean sets) {
        Status form = (command.dword11 & 1) == 0 ? Status.INVALID_FIELD : command.expectsData(16);
        if (sets || form != Status.SUCCESS) {
            fail(command, sets ? Status.SEQUENCE_ERROR : form);
        } else {
            UUID id = controller.hostId;
            send(
                    command,
                    Unpooled.copyLong(id.getMostSignificantBits(), id.getLeastSignificantBits()));
        }
    }

    @Override
    void identify(Command command) {
        int what = command.dword10 & 0xff;
        Status form = command.expectsData(Identity.BYTES);
        if (form != Status.SUCCESS) {
            fail(command, form);
        } else if (what == Identity.CONTROLLER) {
            send(command, Identity.ofController(subsystem, controller.id));
        } else if (what == Identity.NAMESPACES && (command.namespace | 1) == -1) {
            // No namespace can follow the two highest ids.
            fail(command, Status.INVALID_NAMESPACE);
        } else if (what == Identity.NAMESPACES) {
            send(command, Identity.namespacesAfter(command.namespace));
        } else if (what != Identity.NAMESPACE && what != Identity.NAMES) {
            fail(command, Status.INVALID_FIELD);
        } else if (command.namespace != Identity.NAMESPACE_ID) {
            fail(command, Status.INVALID_NAMESPACE);
        } else if (what == Identity.NAMES) {
            send(command, Identity.namesOfNamespace(subsystem));
        } else {
            // Linux takes the size from the path that it asked last: an old one shrinks the disk.
            catalog.refresh()
                    .whenComplete(
                            (fresh, failure) ->
                                    connection.onLoop(
                                            () -> sendNamespace(command, failure == null)));
        }
    }

    private void sendNamespace(Command command, boolean isNewest) {
        if (isNewest) {
            send(command, Identity.ofNamespace(subsystem));
        } else {
            fail(command, Status.PATH_ERROR);
            // Linux does not look again by itself.
            CompletableFuture.runAsync(
                    () -> controller.notice(Controller.Notice.NAMESPACE_CHANGED),
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run));
        }
    }

    @Override
    void logPage(Command command) {
        switch (command.dword10 & 0xff) {
            case LogPages.ERRORS -> sendLog(command, LogPages::errors);
            case LogPages.FIRMWARE -> sendLog(command, LogPages::firmware);
            case LogPages.HEALTH -> sendLog(command, () -> LogPages.health(subsystem.traffic));
            case LogPages.RESERVATIONS -> sendLog(command, controller.reservationLog::take);
            case LogPages.CHANGED_NAMESPACES -> {
                boolean retain = (command.dword10 & RETAIN_EVENT) != 0;
                sendLog(
                        command,
                        () -> LogPages.changedNamespaces(controller.readNamespaceChanged(retain)));
            }
            case LogPages.PATHS ->
                    sendLog(
                            command,
                            () ->
                                    LogPages.paths(
                                            controller.readPath(), (command.dword10 & 0x100) == 0));
            default -> fail(command, Status.INVALID_FIELD);
        }
    }

    @Override
    public void onEnd() {
        subsystem.disconnect(controller, "its admin connection has ended");
    }
}
