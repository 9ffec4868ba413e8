package io.mirach.client.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;

/**
 * A slice keeps its whole receive buffer alive, which can be a hundred times its size. Budgets
 * count only the slice, so a small slice that may have to wait is copied.
 */
public final class Slices {
    private Slices() {}

    /** Takes ownership. Returns the same bytes, in at most a third more memory than they need. */
    public static ByteBuf compact(ByteBuf bytes) {
        ByteBuf whole = bytes;
        while (whole.unwrap() != null) {
            whole = whole.unwrap();
        }
        int lengthBytes = bytes.readableBytes();
        // The only read-only buffer is the zeroes that all requests share.
        if (4L * lengthBytes >= 3L * whole.capacity() || bytes.isReadOnly()) {
            return bytes;
        }
        try {
            return bytes.alloc().buffer(lengthBytes, lengthBytes).writeBytes(bytes);
        } finally {
            bytes.release();
        }
    }

    /** As {@link #compact}, but only if the channel's socket is full. Call on its event loop. */
    public static ByteBuf compactIfQueued(ByteBuf reply, Channel channel) {
        ChannelOutboundBuffer flushed = channel.unsafe().outboundBuffer();
        return flushed == null || flushed.isEmpty() ? reply : compact(reply);
    }
}
