package io.mirach.raft.ratis.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import org.jspecify.annotations.NullMarked;

/** Sends the frames of one turn of a connection's event loop by one system call. Thread-safe. */
@NullMarked
final class FrameWriter {
    // A larger frame is worth a call, and its receiver can begin while the next is encoded.
    private static final int SMALL_BYTES = 64 << 10;

    private final Channel channel;
    private boolean isFlushDue; // Confined to the loop.

    FrameWriter(Channel channel) {
        this.channel = channel;
    }

    /** Takes ownership of the frame. */
    void write(ByteBuf frame) {
        if (frame.readableBytes() > SMALL_BYTES || !channel.eventLoop().inEventLoop()) {
            channel.writeAndFlush(frame, channel.voidPromise());
            return;
        }
        channel.write(frame, channel.voidPromise());
        if (!isFlushDue) {
            isFlushDue = true;
            channel.eventLoop().execute(this::flush);
        }
    }

    private void flush() {
        isFlushDue = false;
        channel.flush();
    }
}
