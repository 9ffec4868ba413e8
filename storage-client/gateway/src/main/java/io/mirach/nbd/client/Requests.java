package io.mirach.nbd.client;

import io.mirach.nbd.NbdProtocol;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Requests and their replies in NBD's transmission phase. A read's data goes from the socket's
 * buffers into one of its own: one copy. Confined to its event loop.
 */
final class Requests extends ChannelInboundHandlerAdapter {
    private static final int MAX_CHUNK_BYTES = 1 << 20;
    private static final int ERROR_BIT = 1 << 15;

    private record Pending(int readBytes, CompletableFuture<ByteBuf> reply) {}

    private final LongObjectMap<Pending> pending = new LongObjectHashMap<>();
    private final ReplyHeader header = new ReplyHeader();
    private ChannelHandlerContext context;
    // The data that is being received, and what it is for.
    private ByteBuf payload;
    private Pending receiving;
    private long cookie;
    private boolean reading;

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
    }

    /**
     * Sends a request without data; the caller owns the reply's.
     *
     * @param readBytes of a simple reply
     */
    CompletableFuture<ByteBuf> send(int type, long offsetBytes, int lengthBytes, int readBytes) {
        if (!context.channel().isActive()) {
            return CompletableFuture.failedFuture(gone());
        }
        CompletableFuture<ByteBuf> reply = register(readBytes);
        context.write(header(type, 0, offsetBytes, lengthBytes));
        flushUnlessReading();
        return reply;
    }

    /** Takes ownership of the data. */
    CompletableFuture<ByteBuf> write(long offsetBytes, ByteBuf data, boolean fua) {
        if (!context.channel().isActive()) {
            data.release();
            return CompletableFuture.failedFuture(gone());
        }
        CompletableFuture<ByteBuf> reply = register(0);
        context.write(
                header(
                        NbdProtocol.CMD_WRITE,
                        fua ? NbdProtocol.CMD_FLAG_FUA : 0,
                        offsetBytes,
                        data.readableBytes()));
        context.write(data);
        flushUnlessReading();
        return reply;
    }

    /** Says goodbye. */
    void disconnect() {
        context.writeAndFlush(header(NbdProtocol.CMD_DISC, 0, 0, 0));
    }

    private CompletableFuture<ByteBuf> register(int readBytes) {
        CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
        pending.put(++cookie, new Pending(readBytes, reply));
        return reply;
    }

    private ByteBuf header(int type, int flags, long offsetBytes, int lengthBytes) {
        return RequestHeader.write(
                context.alloc().directBuffer(RequestHeader.BYTES),
                type,
                flags,
                cookie,
                offsetBytes,
                lengthBytes);
    }

    /** Replies that arrived together send what follows them together. */
    private void flushUnlessReading() {
        if (!reading) {
            context.flush();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        reading = true;
        try {
            while (in.isReadable()) {
                if (payload != null) {
                    payload.writeBytes(in, Math.min(in.readableBytes(), payload.writableBytes()));
                } else if (header.read(in)) {
                    begin();
                }
                if (payload != null && !payload.isWritable()) {
                    finishPayload();
                }
            }
        } finally {
            in.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        reading = false;
        ctx.flush();
    }

    private void begin() {
        // Before the request is taken out: whatever breaks the connection fails what is in there.
        if (header.isStructured()) {
            requireKnownChunk();
        }
        Pending done = pending.remove(header.cookie());
        BrokenProtocol.require(done != null, "a reply to no request");
        if (header.isStructured()) {
            receive(done, header.chunkBytes());
        } else if (header.errno() != 0) {
            done.reply().completeExceptionally(new NbdErrorException(header.errno()));
        } else if (done.readBytes() > 0) {
            receive(done, done.readBytes());
        } else {
            done.reply().complete(context.alloc().buffer(0));
        }
    }

    private void requireKnownChunk() {
        int bytes = header.chunkBytes();
        BrokenProtocol.require(
                header.isLast(), "a reply in several chunks, which was not asked for");
        BrokenProtocol.require(
                isError() || header.chunkType() == NbdProtocol.REPLY_TYPE_BLOCK_STATUS,
                "a chunk of type " + header.chunkType() + ", which was not asked for");
        BrokenProtocol.require(
                bytes >= Integer.BYTES && bytes <= MAX_CHUNK_BYTES,
                "a chunk of " + bytes + " bytes");
    }

    private boolean isError() {
        return header.isStructured() && (header.chunkType() & ERROR_BIT) != 0;
    }

    private void receive(Pending done, int bytes) {
        receiving = done;
        payload = context.alloc().directBuffer(bytes, bytes);
    }

    private void finishPayload() {
        ByteBuf data = payload;
        payload = null;
        if (isError()) {
            receiving.reply().completeExceptionally(new NbdErrorException(data.readInt()));
            data.release();
        } else if (!receiving.reply().complete(data)) {
            data.release();
        }
    }

    private static MirachException gone() {
        return new MirachException(ErrorCode.UNREACHABLE, "the NBD server ended the connection");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        failAll(
                cause instanceof MirachException known
                        ? known
                        : new MirachException(
                                ErrorCode.UNREACHABLE, "" + cause.getMessage(), cause));
        ctx.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        failAll(gone());
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        failAll(gone());
    }

    private void failAll(MirachException cause) {
        List<Pending> all = new ArrayList<>(pending.values());
        pending.clear();
        if (payload != null) {
            all.add(receiving);
            payload.release();
            payload = null;
        }
        all.forEach(waiting -> waiting.reply().completeExceptionally(cause));
    }
}
