package io.mirach.nbd;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Writes the replies of the transmission phase. Those without payload are gathered into one buffer
 * and cost one write together; payloads are passed on without a copy.
 */
// Confined to the session's event loop.
final class ReplyWriter {
    private static final int BATCH_BYTES = 4096;

    /** The longest that is appended to a batch: an error with its message. */
    private static final int MAX_REPLY_BYTES =
            HeaderStyle.EXTENDED.chunkHeaderBytes() + 6 + ErrorText.MAX_BYTES;

    private final ChannelHandlerContext ctx;
    private final HeaderStyle style;
    private final IntConsumer onSent;
    private ByteBuf batch;
    private int batchReplies;
    private boolean unflushed;

    /** Of the next reply's magic, sent already. */
    private int aheadBytes;

    /**
     * @param onSent told how many replies have left for the socket, or were lost with it
     */
    ReplyWriter(ChannelHandlerContext ctx, HeaderStyle style, IntConsumer onSent) {
        this.ctx = ctx;
        this.style = style;
        this.onSent = onSent;
    }

    /** Success of a request whose reply has no payload. */
    void done(Request request) {
        if (style == HeaderStyle.EXTENDED || (aheadBytes > 0 && style.hasChunks())) {
            chunkHeader(request, true, NbdProtocol.REPLY_TYPE_NONE, 0);
        } else {
            simpleHeader(request, NbdErrno.OK);
        }
        batchReplies++;
    }

    /**
     * Success of a READ. Takes ownership of the data.
     *
     * @param onDataSent called when the data has left for the socket, or was lost with it
     */
    void data(Request request, ByteBuf data, Runnable onDataSent) {
        if (!style.hasChunks()) {
            simpleHeader(request, NbdErrno.OK);
            payload(data, onDataSent);
            return;
        }
        int lengthBytes = data.readableBytes();
        List<ZeroRuns.Run> holes = ZeroRuns.in(data);
        boolean allZero = !holes.isEmpty() && holes.get(0).lengthBytes() == lengthBytes;
        if (lengthBytes == 0 || allZero) {
            data.release();
            onDataSent.run();
            if (allZero) {
                hole(request, true, holes.get(0));
            } else {
                // A content chunk describes at least one byte.
                chunkHeader(request, true, NbdProtocol.REPLY_TYPE_NONE, 0);
            }
            batchReplies++;
        } else if (holes.isEmpty() || request.has(NbdProtocol.CMD_FLAG_DF)) {
            dataHeader(request, true, 0, lengthBytes);
            payload(data, onDataSent);
        } else {
            chunks(request, data, holes, onDataSent);
        }
    }

    /** The holes first: so the last chunk is data, whose way to the socket is watched anyway. */
    private void chunks(
            Request request, ByteBuf data, List<ZeroRuns.Run> holes, Runnable onDataSent) {
        List<Piece> pieces = new ArrayList<>();
        int position = 0;
        for (ZeroRuns.Run hole : holes) {
            hole(request, false, hole);
            addPiece(pieces, data, position, hole.startBytes());
            position = hole.endBytes();
        }
        addPiece(pieces, data, position, data.readableBytes());
        data.release();
        for (Piece piece : pieces.subList(0, pieces.size() - 1)) {
            dataHeader(request, false, piece.startBytes, piece.bytes.readableBytes());
            piece(piece.bytes);
        }
        Piece last = pieces.get(pieces.size() - 1);
        dataHeader(request, true, last.startBytes, last.bytes.readableBytes());
        payload(last.bytes, onDataSent);
    }

    private static void addPiece(List<Piece> pieces, ByteBuf data, int from, int to) {
        if (from < to) {
            ByteBuf bytes = data.retainedSlice(data.readerIndex() + from, to - from);
            pieces.add(new Piece(from, bytes));
        }
    }

    private record Piece(int startBytes, ByteBuf bytes) {}

    private void dataHeader(Request request, boolean last, int startBytes, int lengthBytes) {
        chunkHeader(request, last, NbdProtocol.REPLY_TYPE_OFFSET_DATA, 8 + lengthBytes)
                .writeLong(request.offsetBytes + startBytes);
    }

    private void hole(Request request, boolean last, ZeroRuns.Run run) {
        chunkHeader(request, last, NbdProtocol.REPLY_TYPE_OFFSET_HOLE, 12)
                .writeLong(request.offsetBytes + run.startBytes())
                .writeInt(run.lengthBytes());
    }

    /** Success of a BLOCK_STATUS. Takes ownership of the reply's chunks, which are whole. */
    void blockStatus(ByteBuf chunks, Runnable onChunksSent) {
        payload(chunks, onChunksSent);
    }

    /** Failure of any request; the message reaches clients that agreed on replies in chunks. */
    void error(Request request, NbdErrno errno, String message) {
        if (style.hasChunks()) {
            byte[] text = ErrorText.encode(message);
            chunkHeader(request, true, NbdProtocol.REPLY_TYPE_ERROR, 6 + text.length)
                    .writeInt(errno.number())
                    .writeShort(text.length)
                    .writeBytes(text);
        } else {
            simpleHeader(request, errno);
        }
        batchReplies++;
    }

    /** Whether a further byte of the next reply is known, whichever request it will answer. */
    boolean canSendAhead() {
        return aheadBytes < Integer.BYTES;
    }

    /** Sends that byte. A reply must follow. */
    ChannelFuture sendAhead() {
        writeBatch();
        aheadBytes++;
        int next = style.replyMagic() >>> (Integer.SIZE - aheadBytes * Byte.SIZE);
        return ctx.writeAndFlush(ctx.alloc().buffer(1).writeByte(next))
                .addListener(sent -> closeOnFailure(sent.isSuccess()));
    }

    int aheadBytes() {
        return aheadBytes;
    }

    private ByteBuf unsent(ByteBuf replies) {
        replies.skipBytes(aheadBytes);
        aheadBytes = 0;
        return replies;
    }

    void flush() {
        writeBatch();
        if (unflushed) {
            unflushed = false;
            ctx.flush();
        }
    }

    /** Drops what was not handed to the channel. */
    void release() {
        if (batch != null) {
            batch.release();
            batch = null;
            onSent.accept(takeBatchReplies());
        }
    }

    private void simpleHeader(Request request, NbdErrno errno) {
        batch().writeInt(NbdProtocol.SIMPLE_REPLY_MAGIC)
                .writeInt(errno.number())
                .writeLong(request.cookie);
    }

    private ByteBuf chunkHeader(Request request, boolean last, int chunkType, int payloadBytes) {
        return style.writeChunkHeader(batch(), request, last, chunkType, payloadBytes);
    }

    private ByteBuf batch() {
        if (batch != null && batch.readableBytes() >= BATCH_BYTES) {
            writeBatch();
        }
        if (batch == null) {
            batch = ctx.alloc().buffer(256, BATCH_BYTES + MAX_REPLY_BYTES);
        }
        return batch;
    }

    /** The last payload of a reply. */
    private void payload(ByteBuf payload, Runnable onPayloadSent) {
        writeBatch();
        unflushed = true;
        ctx.write(unsent(payload))
                .addListener(
                        sent -> {
                            onPayloadSent.run();
                            onSent.accept(1);
                            closeOnFailure(sent.isSuccess());
                        });
    }

    private void piece(ByteBuf piece) {
        writeBatch();
        unflushed = true;
        ctx.write(piece).addListener(sent -> closeOnFailure(sent.isSuccess()));
    }

    private void writeBatch() {
        if (batch == null) {
            return;
        }
        ByteBuf full = batch;
        batch = null;
        int replies = takeBatchReplies();
        unflushed = true;
        ctx.write(unsent(full))
                .addListener(
                        sent -> {
                            onSent.accept(replies);
                            closeOnFailure(sent.isSuccess());
                        });
    }

    private int takeBatchReplies() {
        int replies = batchReplies;
        batchReplies = 0;
        return replies;
    }

    private void closeOnFailure(boolean sent) {
        // A reply that was lost leaves the stream out of step.
        Channel channel = ctx.channel();
        if (!sent && channel.isOpen()) {
            channel.close();
        }
    }
}
