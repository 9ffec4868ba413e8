package io.mirach.nvme;

import io.netty.buffer.ByteBuf;

/** What a connection is to its controller. Called on the connection's event loop. */
interface Queue {
    /** Owns the command's data. */
    void onCommand(Command command);

    default void onDataHeader(PduReader.DataHeader header) throws TransportError {
        throw TransportError.inField(PduReader.DataHeader.TAG_AT, "no data was asked for");
    }

    default void onData(PduReader.DataHeader header, ByteBuf data) {
        data.release();
    }

    /** Whether the host owes data that was asked for. */
    default boolean awaitsData() {
        return false;
    }

    /** After how long without a command the host counts as gone; 0 for never. */
    default long keepAliveMs() {
        return 0;
    }

    /** No command comes any more, and no answer is sent. Called once. */
    void onEnd();
}
