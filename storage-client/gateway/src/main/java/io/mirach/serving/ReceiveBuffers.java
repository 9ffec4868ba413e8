package io.mirach.serving;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelConfig;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.function.IntSupplier;

/**
 * The buffers that clients' bytes are received in. A client that may send no more for the moment
 * keeps one of them, so they are the smaller the more clients there are.
 */
public final class ReceiveBuffers extends AdaptiveRecvByteBufAllocator {
    private static final int MIN_BYTES = 16 << 10;
    private static final int MAX_BYTES = 256 << 10;
    private static final int ALL_BYTES = 16 << 20;

    private final IntSupplier connections;

    public ReceiveBuffers(IntSupplier connections) {
        super(512, MIN_BYTES, MAX_BYTES);
        this.connections = connections;
    }

    /** The largest buffer when there are so many connections. */
    static int maxBytes(int connections) {
        return Math.max(MIN_BYTES, Math.min(MAX_BYTES, ALL_BYTES / Math.max(1, connections)));
    }

    @Override
    @SuppressWarnings("deprecation") // The interface says so of itself, and has no other.
    public RecvByteBufAllocator.Handle newHandle() {
        return new Capped((RecvByteBufAllocator.ExtendedHandle) super.newHandle(), connections);
    }

    private record Capped(RecvByteBufAllocator.ExtendedHandle adaptive, IntSupplier connections)
            implements RecvByteBufAllocator.ExtendedHandle {
        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(guess());
        }

        @Override
        public int guess() {
            return Math.min(adaptive.guess(), maxBytes(connections.getAsInt()));
        }

        @Override
        public void reset(ChannelConfig config) {
            adaptive.reset(config);
        }

        @Override
        public void incMessagesRead(int messages) {
            adaptive.incMessagesRead(messages);
        }

        @Override
        public void lastBytesRead(int bytes) {
            adaptive.lastBytesRead(bytes);
        }

        @Override
        public int lastBytesRead() {
            return adaptive.lastBytesRead();
        }

        @Override
        public void attemptedBytesRead(int bytes) {
            adaptive.attemptedBytesRead(bytes);
        }

        @Override
        public int attemptedBytesRead() {
            return adaptive.attemptedBytesRead();
        }

        @Override
        public boolean continueReading() {
            return adaptive.continueReading();
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return adaptive.continueReading(maybeMoreData);
        }

        @Override
        public void readComplete() {
            adaptive.readComplete();
        }
    }
}
