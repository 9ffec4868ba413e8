package io.mirach.nvme;

import io.mirach.model.PathState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/** The log pages that hosts read. */
final class LogPages {
    static final int ERRORS = 0x01;
    static final int HEALTH = 0x02;
    static final int FIRMWARE = 0x03;
    static final int CHANGED_NAMESPACES = 0x04;
    static final int PATHS = 0x0c;
    static final int RESERVATIONS = 0x80;

    private static final long DATA_UNIT_BYTES = 512_000;

    /**
     * @param changes of the state so far
     */
    record Path(PathState state, long changes) {}

    private LogPages() {}

    /** Nothing wears out, and there is no temperature. */
    static ByteBuf health(Traffic traffic) {
        return Unpooled.wrappedBuffer(new byte[512])
                .setByte(3, 100) // Available Spare
                .setLongLE(32, units(traffic.readBytes.sum()))
                .setLongLE(48, units(traffic.writtenBytes.sum()))
                .setLongLE(64, traffic.reads.sum())
                .setLongLE(80, traffic.writes.sum())
                .setLongLE(160, traffic.mediaErrors.sum());
    }

    private static long units(long bytes) {
        return (bytes + DATA_UNIT_BYTES - 1) / DATA_UNIT_BYTES;
    }

    /** One unused entry: no completion has the bit that promises more about its error. */
    static ByteBuf errors() {
        return Unpooled.wrappedBuffer(new byte[64]);
    }

    /** The only slot is active. */
    static ByteBuf firmware() {
        ByteBuf page = Unpooled.wrappedBuffer(new byte[512]).setByte(0, 1);
        Identity.text(page, 8, 8, Identity.FIRMWARE);
        return page;
    }

    static ByteBuf changedNamespaces(boolean changed) {
        return Unpooled.wrappedBuffer(new byte[4096])
                .setIntLE(0, changed ? Identity.NAMESPACE_ID : 0);
    }

    /** One group with the one namespace. */
    static ByteBuf paths(Path path, boolean withNamespaces) {
        int state =
                switch (path.state()) {
                    case OPTIMIZED -> 1;
                    case NON_OPTIMIZED -> 2;
                    case INACCESSIBLE -> 3;
                };
        return Unpooled.wrappedBuffer(new byte[52])
                .setLongLE(0, path.changes())
                .setShortLE(8, 1)
                .setIntLE(16, Identity.ANA_GROUP_ID)
                .setIntLE(20, withNamespaces ? 1 : 0)
                .setLongLE(24, path.changes() + 1)
                .setByte(32, state)
                .setIntLE(48, withNamespaces ? Identity.NAMESPACE_ID : 0);
    }
}
