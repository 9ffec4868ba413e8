package io.mirach.nvme;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Answers a controller's admin commands. None waits for memory or for a volume's limits. */
// Confined to its connection's event loop.
final class AdminQueue implements Queue {
    static final int GET_LOG_PAGE = 0x02;
    static final int IDENTIFY = 0x06;
    private static final int ABORT = 0x08;
    private static final int SET_FEATURES = 0x09;
    private static final int GET_FEATURES = 0x0a;
    private static final int EVENT_REQUEST = 0x0c;
    static final int KEEP_ALIVE = 0x18;

    static final int PROPERTY_SET = 0;
    static final int PROPERTY_GET = 4;
    static final int CAPABILITIES = 0x00;
    static final int VERSION = 0x08;
    static final int CONFIGURATION = 0x14;
    static final int STATUS = 0x1c;
    static final int ENABLE = 1;
    static final int SHUT_DOWN = 3 << 14;
    private static final int READY = 1;
    private static final int IS_SHUTTING_DOWN = 1 << 2;
    static final int IS_SHUT_DOWN = 2 << 2;

    /** The queue size; contiguous queues; ready within 7.5 s; the NVM command set. */
    static final long CAPABLE =
            (Connecting.MAX_QUEUE_ENTRIES - 1) | (1L << 16) | (15L << 24) | (1L << 37);

    private static final int QUEUE_COUNT = 0x07;
    private static final int NOTICES = 0x0b;
    private static final int KEEP_ALIVE_TIMER = 0x0f;
    private static final int HOST_IDENTIFIER = 0x81;
    private static final int SAVE = 1 << 31;
    private static final int SELECT = 7 << 8;

    private static final int NOT_ABORTED = 1;
    private static final int RETAIN_EVENT = 1 << 15;

    private static final int MAX_LOG_BYTES = 16 << 10;

    private final QueueConnection connection;
    private final Controller controller;
    private final Subsystem subsystem;
    private final SubsystemCatalog catalog;
    private final InertFeatures inert = new InertFeatures();
    private long keepAliveMs;
    private int configuration;
    private int notices;

    AdminQueue(
            QueueConnection connection,
            Controller controller,
            SubsystemCatalog catalog,
            long keepAliveMs) {
        this.connection = connection;
        this.controller = controller;
        this.subsystem = controller.subsystem;
        this.catalog = catalog;
        this.keepAliveMs = keepAliveMs;
    }

    @Override
    public void onCommand(Command command) {
        command.takeData().release();
        if (command.opcode == Command.FABRICS) {
            property(command);
        } else if ((configuration & ENABLE) == 0) {
            fail(command, Status.SEQUENCE_ERROR);
        } else {
            switch (command.opcode) {
                case KEEP_ALIVE -> succeed(command, 0);
                case EVENT_REQUEST -> {
                    if (!controller.requestEvent(command.id)) {
                        fail(command, Status.TOO_MANY_EVENT_REQUESTS);
                    }
                }
                // NVMe leaves it to the controller, and a write may be in a log already.
                case ABORT -> succeed(command, NOT_ABORTED);
                case IDENTIFY -> identify(command);
                case GET_LOG_PAGE -> logPage(command);
                case SET_FEATURES, GET_FEATURES -> feature(command);
                default -> fail(command, Status.INVALID_OPCODE);
            }
        }
    }

    private void property(Command command) {
        if (command.isFabrics(PROPERTY_GET)) {
            switch (command.dword11) {
                case CAPABILITIES -> succeed(command, CAPABLE);
                case VERSION -> succeed(command, Identity.VERSION);
                case CONFIGURATION -> succeed(command, Integer.toUnsignedLong(configuration));
                case STATUS -> succeed(command, status());
                default -> fail(command, Status.INVALID_FIELD);
            }
        } else if (!command.isFabrics(PROPERTY_SET)) {
            fail(command, Status.INVALID_OPCODE);
        } else if (command.dword11 == CONFIGURATION) {
            configure(command.dword12);
            succeed(command, 0);
        } else {
            fail(command, Status.INVALID_FIELD);
        }
    }

    /** A reset or shutdown is complete only when no request can take effect any more. */
    private int status() {
        boolean settling = controller.isSettling();
        int ready = settling || (configuration & ENABLE) != 0 ? READY : 0;
        int shutdown = settling ? IS_SHUTTING_DOWN : IS_SHUT_DOWN;
        return ready | ((configuration & SHUT_DOWN) == 0 ? 0 : shutdown);
    }

    /** After a reset or shutdown the host has to connect anew, as Linux does. */
    private void configure(int next) {
        if ((next & SHUT_DOWN) != 0 || (configuration & ~next & ENABLE) != 0) {
            controller.endIo();
        } else if ((next & ENABLE) != 0) {
            controller.enable();
        }
        configuration = next;
    }

    private void feature(Command command) {
        boolean sets = command.opcode == SET_FEATURES;
        if ((command.dword10 & (sets ? SAVE : SELECT)) != 0) {
            fail(command, sets ? Status.FEATURE_NOT_SAVEABLE : Status.INVALID_FIELD);
            return;
        }
        int feature = command.dword10 & 0xff;
        switch (feature) {
            case QUEUE_COUNT -> {
                if (sets
                        && ((command.dword11 & 0xffff) == 0xffff
                                || (command.dword11 >>> 16) == 0xffff)) {
                    fail(command, Status.INVALID_FIELD);
                } else {
                    // As many submission as completion queues, each counted from 0.
                    succeed(command, (Controller.MAX_IO_QUEUES - 1) * 0x1_0001L);
                }
            }
            case HOST_IDENTIFIER -> hostIdentifier(command, sets);
            case NOTICES -> {
                notices = sets ? command.dword11 : notices;
                succeed(command, Integer.toUnsignedLong(notices));
                controller.enableNotices(notices);
            }
            case KEEP_ALIVE_TIMER -> {
                keepAliveMs = sets ? Integer.toUnsignedLong(command.dword11) : keepAliveMs;
                succeed(command, keepAliveMs);
            }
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

    private void identify(Command command) {
        int what = command.dword10 & 0xff;
        Status form = command.expectsData(Identity.BYTES);
        if (form != Status.SUCCESS) {
            fail(command, form);
        } else if (what == Identity.CONTROLLER) {
            send(command, Identity.ofController(subsystem, controller.id));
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

    private void logPage(Command command) {
        long bytes = 4 * ((((command.dword11 & 0xffffL) << 16) | (command.dword10 >>> 16)) + 1);
        switch (command.dword10 & 0xff) {
            case LogPages.ERRORS -> sendLog(command, bytes, LogPages::errors);
            case LogPages.FIRMWARE -> sendLog(command, bytes, LogPages::firmware);
            case LogPages.HEALTH ->
                    sendLog(command, bytes, () -> LogPages.health(subsystem.traffic));
            case LogPages.CHANGED_NAMESPACES -> {
                boolean retain = (command.dword10 & RETAIN_EVENT) != 0;
                sendLog(
                        command,
                        bytes,
                        () -> LogPages.changedNamespaces(controller.readNamespaceChanged(retain)));
            }
            case LogPages.PATHS ->
                    sendLog(
                            command,
                            bytes,
                            () ->
                                    LogPages.paths(
                                            controller.readPath(), (command.dword10 & 0x100) == 0));
            default -> fail(command, Status.INVALID_FIELD);
        }
    }

    /** Zeroes follow the page. */
    private void sendLog(Command command, long bytes, Supplier<ByteBuf> page) {
        long offset = Integer.toUnsignedLong(command.dword12);
        Status form =
                bytes > MAX_LOG_BYTES || command.dword13 != 0 || offset % 4 != 0
                        ? Status.INVALID_FIELD
                        : command.expectsData(bytes);
        if (form != Status.SUCCESS) {
            fail(command, form);
            return;
        }
        ByteBuf whole = page.get();
        if (offset > whole.capacity()) {
            fail(command, Status.INVALID_FIELD);
            return;
        }
        int known = (int) Math.min(bytes, whole.capacity() - offset);
        send(
                command,
                Unpooled.wrappedBuffer(new byte[(int) bytes])
                        .setBytes(0, whole, (int) offset, known));
    }

    private void send(Command command, ByteBuf data) {
        connection.answer(command.id, data, () -> {});
    }

    private void succeed(Command command, long result) {
        connection.answer(command.id, Status.SUCCESS, result);
    }

    private void fail(Command command, Status status) {
        connection.answer(command.id, status, 0);
    }

    @Override
    public long keepAliveMs() {
        return keepAliveMs;
    }

    @Override
    public void onEnd() {
        subsystem.disconnect(controller, "its admin connection has ended");
    }
}
