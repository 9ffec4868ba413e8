package io.mirach.nbd;

import io.netty.buffer.ByteBuf;

/** What a session does with its bytes: first {@link Negotiation}, then {@link Transmission}. */
// Confined to the session's event loop.
interface Phase {
    /**
     * Consumes bytes; {@code in} stays the caller's.
     *
     * @return whether to go on with what is left and with further bytes; if not, the phase calls
     *     {@link NbdSession#resume} once it can
     */
    boolean consume(ByteBuf in);

    /** The bytes at hand have been offered: what is gathered should be flushed. */
    void flush();

    /** The client will send nothing more, but may still read. */
    void onInputEnd();

    /** The client has ended its side, perhaps behind bytes that are yet to be consumed. */
    default void onInputShutdown() {}

    /**
     * Asked before {@link #onInactive}: whether the phase still consumes these bytes, which it
     * borrows.
     */
    default boolean keepsInput(Iterable<ByteBuf> input) {
        return false;
    }

    /** The channel takes bytes again. */
    void onWritable();

    /** The connection is gone. */
    void onInactive();

    /** The server ends: answer what is in flight, then close. */
    void shutDown();

    /**
     * Whether the connection moved no byte for so long while others wait for the memory that it
     * holds, or while the client has nothing more to ask and leaves its replies unread.
     */
    boolean isStalled(long nowNanos, long timeoutNanos, boolean memoryIsShort);
}
