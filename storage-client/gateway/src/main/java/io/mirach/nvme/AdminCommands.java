package io.mirach.nvme;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.Supplier;

/** What the admin queues of I/O and discovery controllers have in common. */
// Confined to its connection's event loop.
abstract class AdminCommands implements Queue {
    /** Replies take no memory from the budget, so only one at a time may be larger. */
    static final int SMALL_LOG_BYTES = 16 << 10;

    private static final int GET_LOG_PAGE = 0x02;
    private static final int IDENTIFY = 0x06;
    private static final int ABORT = 0x08;
    private static final int SET_FEATURES = 0x09;
    private static final int GET_FEATURES = 0x0a;
    private static final int EVENT_REQUEST = 0x0c;
    private static final int KEEP_ALIVE = 0x18;

    private static final int PROPERTY_SET = 0;
    private static final int PROPERTY_GET = 4;
    private static final int CAPABILITIES = 0x00;
    private static final int VERSION = 0x08;
    private static final int CONFIGURATION = 0x14;
    private static final int STATUS = 0x1c;
    private static final int ENABLE = 1;
    private static final int SHUT_DOWN = 3 << 14;
    private static final int READY = 1;
    private static final int IS_SHUTTING_DOWN = 1 << 2;
    private static final int IS_SHUT_DOWN = 2 << 2;

    /** The queue size; contiguous queues; ready within 7.5 s; the NVM command set. */
    private static final long CAPABLE =
            (Connecting.MAX_QUEUE_ENTRIES - 1) | (1L << 16) | (15L << 24) | (1L << 37);

    private static final int NOTICES = 0x0b;
    private static final int KEEP_ALIVE_TIMER = 0x0f;
    private static final int SAVE = 1 << 31;
    private static final int SELECT = 7 << 8;
    private static final int NOT_ABORTED = 1;

    final QueueConnection connection;
    private long keepAliveMs;
    private int configuration;
    private int notices;
    private boolean sendsLargeLog;

    AdminCommands(QueueConnection connection, long keepAliveMs) {
        this.connection = connection;
        this.keepAliveMs = keepAliveMs;
    }

    abstract void identify(Command command);

    abstract void logPage(Command command);

    abstract void otherFeature(Command command, int feature, boolean sets);

    /** False if one is open already. */
    abstract boolean requestEvent(int commandId);

    abstract void enableNotices(int bits);

    void enable() {}

    void endIo() {}

    boolean isSettling() {
        return false;
    }

    void onKeepAlive() {}

    @Override
    public final void onCommand(Command command) {
        command.takeData().release();
        if (command.opcode == Command.FABRICS) {
            property(command);
        } else if ((configuration & ENABLE) == 0) {
            fail(command, Status.SEQUENCE_ERROR);
        } else {
            switch (command.opcode) {
                case KEEP_ALIVE -> {
                    succeed(command, 0);
                    onKeepAlive();
                }
                case EVENT_REQUEST -> {
                    if (!requestEvent(command.id)) {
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
        boolean settling = isSettling();
        int ready = settling || (configuration & ENABLE) != 0 ? READY : 0;
        int shutdown = settling ? IS_SHUTTING_DOWN : IS_SHUT_DOWN;
        return ready | ((configuration & SHUT_DOWN) == 0 ? 0 : shutdown);
    }

    /** After a reset or shutdown the host has to connect anew, as Linux does. */
    private void configure(int next) {
        if ((next & SHUT_DOWN) != 0 || (configuration & ~next & ENABLE) != 0) {
            endIo();
        } else if ((next & ENABLE) != 0) {
            enable();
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
            case NOTICES -> {
                notices = sets ? command.dword11 : notices;
                succeed(command, Integer.toUnsignedLong(notices));
                enableNotices(notices);
            }
            case KEEP_ALIVE_TIMER -> {
                keepAliveMs = sets ? Integer.toUnsignedLong(command.dword11) : keepAliveMs;
                succeed(command, keepAliveMs);
            }
            default -> otherFeature(command, feature, sets);
        }
    }

    /** Zeroes follow the page. */
    final void sendLog(Command command, Supplier<ByteBuf> page) {
        long bytes = 4 * ((((command.dword11 & 0xffffL) << 16) | (command.dword10 >>> 16)) + 1);
        long offset = Integer.toUnsignedLong(command.dword12);
        boolean large = bytes > SMALL_LOG_BYTES;
        Status form =
                command.dword13 != 0 || offset % 4 != 0
                        ? Status.INVALID_FIELD
                        : command.expectsData(bytes);
        if (form != Status.SUCCESS || (large && sendsLargeLog)) {
            fail(command, form == Status.SUCCESS ? Status.SEQUENCE_ERROR : form);
            return;
        }
        ByteBuf whole = page.get();
        // SPDK asks for the whole discovery log at once, by a size that it has read earlier.
        if (offset > whole.capacity() || bytes > whole.capacity() + Pdu.MAX_TRANSFER_BYTES) {
            fail(command, Status.INVALID_FIELD);
            return;
        }
        int known = (int) Math.min(bytes, whole.capacity() - offset);
        sendsLargeLog |= large;
        connection.answer(
                command.id,
                Unpooled.wrappedBuffer(new byte[(int) bytes])
                        .setBytes(0, whole, (int) offset, known),
                () -> sendsLargeLog &= !large);
    }

    final void send(Command command, ByteBuf data) {
        connection.answer(command.id, data, () -> {});
    }

    final void succeed(Command command, long result) {
        connection.answer(command.id, Status.SUCCESS, result);
    }

    final void fail(Command command, Status status) {
        connection.answer(command.id, status, 0);
    }

    @Override
    public final long keepAliveMs() {
        return keepAliveMs;
    }
}
