package io.mirach.bench;

import io.mirach.nbd.ExportCatalog;
import io.mirach.nbd.NbdLimits;
import io.mirach.nbd.NbdProtocol;
import io.mirach.nbd.NbdSession;
import io.mirach.nbd.client.Handshake;
import io.mirach.nbd.client.ReplyHeader;
import io.mirach.nbd.client.RequestHeader;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.CompletableFuture;

/**
 * An NBD client joined to a session by Netty's embedded channel: both run on the caller's thread,
 * and a call returns with the reply. Each request reaches the session in one fresh buffer, as a
 * socket would deliver it. Not thread-safe.
 */
final class EmbeddedNbdClient implements AutoCloseable {
    private final EmbeddedChannel channel;
    private final ReplyHeader header = new ReplyHeader();
    private long cookie;

    /** Negotiates until {@code export} is in transmission. */
    EmbeddedNbdClient(ExportCatalog catalog, String export, boolean structuredReplies) {
        NbdLimits limits = NbdLimits.DEFAULT;
        channel =
                new EmbeddedChannel(new NbdSession(catalog, limits, NbdSession.newBudget(limits)));
        channel.runPendingTasks();
        CompletableFuture<Handshake.Agreed> agreed = new CompletableFuture<>();
        EmbeddedChannel client =
                new EmbeddedChannel(new Handshake(export, structuredReplies, agreed));
        while (!agreed.isDone()) {
            require(pass(channel, client), "the session does not answer");
            pass(client, channel);
        }
        require(
                agreed.join().allocation() == structuredReplies,
                "the session does not have the replies that are to be measured");
        client.finishAndReleaseAll();
    }

    /** Gives one side what the other one has sent; whether it was anything. */
    private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
        boolean any = false;
        for (ByteBuf out = from.readOutbound(); out != null; out = from.readOutbound()) {
            to.writeInbound(out);
            any = true;
        }
        return any;
    }

    /**
     * Writes, and takes the reply.
     *
     * @param data owned by this, as by a socket
     */
    void write(long offsetBytes, ByteBuf data) {
        int lengthBytes = data.readableBytes();
        try {
            channel.writeInbound(
                    request(NbdProtocol.CMD_WRITE, offsetBytes, lengthBytes, lengthBytes)
                            .writeBytes(data));
        } finally {
            data.release();
        }
        ByteBuf reply = channel.readOutbound();
        require(reply != null, "a write was not answered");
        try {
            requireSuccess(reply);
        } finally {
            reply.release();
        }
    }

    /** Reads; the caller owns the buffer, which the session gave to its channel. */
    ByteBuf read(long offsetBytes, int lengthBytes) {
        channel.writeInbound(request(NbdProtocol.CMD_READ, offsetBytes, lengthBytes, 0));
        ByteBuf reply = channel.readOutbound();
        require(reply != null, "a read was not answered");
        try {
            requireSuccess(reply);
            if (header.isStructured()) {
                requireData(reply, offsetBytes, lengthBytes);
            }
            require(!reply.isReadable(), "a reply's data is not in a buffer of its own");
        } finally {
            reply.release();
        }
        ByteBuf data = channel.readOutbound();
        require(data != null, "a read's reply has no data");
        return data;
    }

    private ByteBuf request(int type, long offsetBytes, int lengthBytes, int payloadBytes) {
        return RequestHeader.write(
                channel.alloc().directBuffer(RequestHeader.BYTES + payloadBytes),
                type,
                0,
                ++cookie,
                offsetBytes,
                lengthBytes);
    }

    private void requireSuccess(ByteBuf reply) {
        require(header.read(reply), "a reply without its header");
        require(header.errno() == 0, "a request failed");
        require(header.cookie() == cookie, "the reply to another request");
    }

    private void requireData(ByteBuf reply, long offsetBytes, int lengthBytes) {
        require(header.isLast(), "a reply in more than one chunk");
        require(header.chunkType() == NbdProtocol.REPLY_TYPE_OFFSET_DATA, "a read failed");
        require(header.chunkBytes() == Long.BYTES + lengthBytes, "a reply of another length");
        require(reply.readLong() == offsetBytes, "data from another offset");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise);
        }
    }

    /** Says goodbye; the session closes its channel. */
    @Override
    public void close() {
        channel.writeInbound(request(NbdProtocol.CMD_DISC, 0, 0, 0));
        require(!channel.isOpen(), "the session did not end");
        channel.finishAndReleaseAll();
    }
}
