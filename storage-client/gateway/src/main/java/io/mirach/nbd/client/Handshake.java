package io.mirach.nbd.client;

import io.mirach.nbd.NbdProtocol;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The client's side of NBD's fixed newstyle negotiation, up to transmission; then it leaves the
 * pipeline to whoever follows it there. Confined to its event loop.
 */
public final class Handshake extends ByteToMessageDecoder {
    private static final int GREETING_BYTES = 18;
    private static final int OPTION_REPLY_BYTES = 20;
    private static final int MAX_REPLY_BYTES = 1 << 16;
    private static final String ALLOCATION = "base:allocation";

    private final String export;
    private final boolean asksAllocation;
    private final CompletableFuture<Agreed> agreed;
    private boolean greeted;
    private boolean allocation;
    private long sizeBytes = -1;
    private boolean readOnly;

    /**
     * What both sides agreed on.
     *
     * @param allocation whether block status can be asked for
     */
    public record Agreed(long sizeBytes, boolean readOnly, boolean allocation) {}

    /**
     * @param asksAllocation ask for structured replies and the allocation context too, as far as
     *     the server has them
     */
    public Handshake(String export, boolean asksAllocation, CompletableFuture<Agreed> agreed) {
        this.export = export;
        this.asksAllocation = asksAllocation;
        this.agreed = agreed;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (!greeted) {
            if (in.readableBytes() >= GREETING_BYTES) {
                greet(ctx, in);
            }
            return;
        }
        if (in.readableBytes() < OPTION_REPLY_BYTES) {
            return;
        }
        int dataBytes = in.getInt(in.readerIndex() + OPTION_REPLY_BYTES - Integer.BYTES);
        BrokenProtocol.require(
                dataBytes >= 0 && dataBytes <= MAX_REPLY_BYTES, "an option reply is too long");
        if (in.readableBytes() < OPTION_REPLY_BYTES + dataBytes) {
            return;
        }
        BrokenProtocol.require(
                in.readLong() == NbdProtocol.OPTION_REPLY_MAGIC,
                "an option reply has another magic");
        int option = in.readInt();
        int type = in.readInt();
        in.skipBytes(Integer.BYTES);
        reply(ctx, option, type, in.readSlice(dataBytes));
    }

    private void greet(ChannelHandlerContext ctx, ByteBuf in) {
        BrokenProtocol.require(
                in.readLong() == NbdProtocol.NBDMAGIC && in.readLong() == NbdProtocol.IHAVEOPT,
                "it speaks no newstyle NBD");
        BrokenProtocol.require(
                (in.readShort() & NbdProtocol.FLAG_FIXED_NEWSTYLE) != 0,
                "it speaks no fixed newstyle NBD");
        greeted = true;
        ctx.write(
                ctx.alloc()
                        .buffer(Integer.BYTES)
                        .writeInt(
                                NbdProtocol.FLAG_C_FIXED_NEWSTYLE | NbdProtocol.FLAG_C_NO_ZEROES));
        if (asksAllocation) {
            sendOption(ctx, NbdProtocol.OPT_STRUCTURED_REPLY, ctx.alloc().buffer(0));
        } else {
            sendGo(ctx);
        }
    }

    private void reply(ChannelHandlerContext ctx, int option, int type, ByteBuf data) {
        switch (option) {
            case NbdProtocol.OPT_STRUCTURED_REPLY -> {
                if (type == NbdProtocol.REP_ACK) {
                    sendSetMetaContext(ctx);
                } else {
                    sendGo(ctx);
                }
            }
            case NbdProtocol.OPT_SET_META_CONTEXT -> {
                if (type == NbdProtocol.REP_META_CONTEXT) {
                    allocation = true;
                } else {
                    sendGo(ctx);
                }
            }
            case NbdProtocol.OPT_GO -> go(ctx, type, data);
            default -> throw BrokenProtocol.by("a reply to an option that was not sent");
        }
    }

    private void go(ChannelHandlerContext ctx, int type, ByteBuf data) {
        if (type == NbdProtocol.REP_INFO) {
            if (data.readShort() == NbdProtocol.INFO_EXPORT) {
                sizeBytes = data.readLong();
                readOnly = (data.readShort() & NbdProtocol.FLAG_READ_ONLY) != 0;
            }
            return;
        }
        if (type != NbdProtocol.REP_ACK) {
            String message = data.toString(StandardCharsets.UTF_8);
            throw new MirachException(
                            ErrorCode.NO_SUCH_VOLUME,
                            "the NBD server refuses export '"
                                    + export
                                    + "'"
                                    + (message.isEmpty() ? "" : ": " + message))
                    .withRemedy("list what it has with 'nbdinfo --list URI'");
        }
        BrokenProtocol.require(sizeBytes > 0, "it did not tell the export's size");
        ctx.pipeline().remove(this);
        agreed.complete(new Agreed(sizeBytes, readOnly, allocation));
    }

    private void sendSetMetaContext(ChannelHandlerContext ctx) {
        ByteBuf body = ctx.alloc().buffer();
        writeString(body, export);
        body.writeInt(1);
        writeString(body, ALLOCATION);
        sendOption(ctx, NbdProtocol.OPT_SET_META_CONTEXT, body);
    }

    private void sendGo(ChannelHandlerContext ctx) {
        ByteBuf body = ctx.alloc().buffer();
        writeString(body, export);
        body.writeShort(0);
        sendOption(ctx, NbdProtocol.OPT_GO, body);
    }

    private static void writeString(ByteBuf out, String text) {
        out.writeInt(ByteBufUtil.utf8Bytes(text));
        out.writeCharSequence(text, StandardCharsets.UTF_8);
    }

    private static void sendOption(ChannelHandlerContext ctx, int option, ByteBuf body) {
        ctx.write(
                ctx.alloc()
                        .buffer()
                        .writeLong(NbdProtocol.IHAVEOPT)
                        .writeInt(option)
                        .writeInt(body.readableBytes()));
        ctx.writeAndFlush(body);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        Throwable known = cause.getCause() instanceof MirachException ? cause.getCause() : cause;
        agreed.completeExceptionally(
                known instanceof MirachException
                        ? known
                        : new MirachException(
                                ErrorCode.UNREACHABLE, "" + known.getMessage(), known));
        ctx.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        agreed.completeExceptionally(
                new MirachException(
                        ErrorCode.UNREACHABLE, "the NBD server ended the connection at once"));
        ctx.fireChannelInactive();
    }
}
