package io.mirach.server.transport;

import io.mirach.client.transport.WriteBatch;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.BrokenFrame;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.ErrorReplyCodec;
import io.mirach.protocol.Frame;
import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.Shares;
import io.mirach.protocol.SkippedFrame;
import io.mirach.protocol.cluster.Hello;
import io.mirach.tls.Token;
import io.mirach.tls.Visitor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The server's side of one connection: gives requests to their handlers, writes replies in the
 * order in which they become ready, many with one flush, and stops reading while too much of this
 * peer is in memory. Reads and writes for which the node has no memory are refused. Confined to the
 * channel's event loop, but for {@link #reply}.
 */
final class ServerConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);
    // More than a jumbo frame.
    private static final ByteBuf PADDING =
            Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(new byte[10_000]).asReadOnly());
    private static final int MAX_HELLO_BYTES = 4096;

    /** An answer on its way out; {@code chargedBytes} were charged when its request was read. */
    private record Reply(
            int opcode, long requestId, long chargedBytes, ErrorCode error, ByteBuf body) {}

    private final Channel channel;
    private final FrameDecoder frames;
    private final Visitor visitor;
    private final NativeServerConfig config;
    private RequestRoutes routes;
    private final RequestMemory.Account memory;
    private final StalledReplies stalls;
    private final WriteBatch<Reply> outbox;
    // Any thread removes from it.
    private final Set<WaitingReply> waiting = ConcurrentHashMap.newKeySet();
    private String peer = "";
    private Shares.Party party = Shares.Party.at("");
    private boolean greeted;
    private boolean closing;
    private int requestsInFlight;
    // Of the replies written since the last flush.
    private ChannelFuture lastWritten;
    private long writtenBytes;

    ServerConnection(
            Channel channel,
            FrameDecoder frames,
            NativeServerConfig config,
            RequestRoutes routes,
            RequestMemory memory) {
        this.channel = channel;
        this.frames = frames;
        this.visitor = routes.authenticator().accept(channel);
        if (routes.authenticator().isClosed()) {
            frames.limit(MAX_HELLO_BYTES);
        }
        this.config = config;
        this.routes = routes;
        this.memory = memory.newAccount();
        this.stalls = new StalledReplies(channel, config.stallTimeout());
        this.outbox =
                new WriteBatch<>(
                        channel.eventLoop(),
                        this::write,
                        this::flush,
                        reply -> reply.body().release());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        ctx.executor()
                .schedule(
                        () -> {
                            if (!greeted) {
                                channel.close();
                            }
                        },
                        config.helloTimeout().toMillis(),
                        TimeUnit.MILLISECONDS);
        ctx.fireChannelActive();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        waiting.forEach(WaitingReply::abandon);
        ctx.fireChannelInactive();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        Frame frame = (Frame) message;
        if (closing) {
            frame.body().release();
            return;
        }
        if (frame.reply()) {
            frame.body().release();
            channel.close();
            return;
        }
        long charge = RequestCost.bytes(frame);
        memory.add(charge);
        requestsInFlight++;
        regulate();
        answer(frame, charge);
    }

    private void answer(Frame frame, long charge) {
        if (frame.opcode() == Opcode.HELLO.number()) {
            hello(frame, charge);
            return;
        }
        if (!greeted) {
            frame.body().release();
            refuseAndClose(
                    frame, charge, new MirachException(ErrorCode.MALFORMED, "HELLO comes first"));
            return;
        }
        if (frame.opcode() == Opcode.PING.number()) {
            int padding = Math.min(frame.body().readableBytes(), PADDING.capacity());
            frame.body().release();
            reply(frame, charge, PADDING.slice(0, padding));
            return;
        }
        if (RequestCost.isData(frame.opcode()) && !memory.admits(charge)) {
            frame.body().release();
            refuseForMemory(frame, charge);
            return;
        }
        Optional<RequestHandler> handler = routes.handlerOf(frame.opcode());
        if (handler.isEmpty()) {
            frame.body().release();
            refuse(
                    frame,
                    charge,
                    new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "this node does not serve opcode " + frame.opcode()));
            return;
        }
        Caller caller = visitor.caller();
        Optional<MirachException> refusal = routes.refusal(caller, frame.opcode());
        if (refusal.isPresent()) {
            frame.body().release();
            refuse(frame, charge, refusal.get());
            return;
        }
        handle(frame, charge, handler.get(), caller);
    }

    private void handle(Frame frame, long charge, RequestHandler handler, Caller caller) {
        int wanted = RequestCost.pinnedBytes(frame);
        int pinned = memory.tryPin(wanted) ? wanted : 0;
        CompletableFuture<ByteBuf> answer;
        try {
            answer =
                    routes.limits()
                            .handle(
                                    routes.opcode(frame.opcode()),
                                    handler,
                                    caller,
                                    party,
                                    pinned == wanted ? frame.body() : copied(frame.body()));
        } catch (RuntimeException e) {
            memory.unpin(pinned);
            refuse(frame, charge, e);
            return;
        }
        if (answer instanceof WaitingReply reply) {
            waiting.add(reply);
            reply.whenComplete((body, failure) -> waiting.remove(reply));
        }
        answer.whenComplete(
                (body, failure) -> {
                    memory.unpin(pinned);
                    if (failure != null) {
                        refuse(frame, charge, failure);
                    } else if (body == null) {
                        refuse(frame, charge, new IllegalStateException("reply without a body"));
                    } else {
                        reply(frame, charge, body);
                    }
                });
    }

    /** Takes ownership. The copy lets the receive buffer go. */
    private ByteBuf copied(ByteBuf slice) {
        try {
            int bytes = slice.readableBytes();
            return channel.alloc().directBuffer(bytes, bytes).writeBytes(slice);
        } finally {
            slice.release();
        }
    }

    private void refuseForMemory(Frame frame, long charge) {
        refuse(
                frame,
                charge,
                new MirachException(ErrorCode.BACK_PRESSURED, "too many requests are in memory"));
    }

    private void hello(Frame frame, long charge) {
        if (greeted || JsonBody.isCompressed(frame.body())) {
            frame.body().release();
            refuseAndClose(
                    frame,
                    charge,
                    new MirachException(ErrorCode.MALFORMED, "HELLO is short, and comes once"));
            return;
        }
        Hello theirs;
        try {
            theirs = JsonBody.decode(frame.body(), Hello.class);
        } catch (MirachException e) {
            refuseAndClose(frame, charge, e);
            return;
        }
        Optional<MirachException> refusal = refusalOf(theirs);
        if (refusal.isPresent()) {
            refuseAndClose(
                    frame, charge, GenerationNotice.added(refusal.get(), routes.hello(), theirs));
            return;
        }
        Hello ours = routes.hello();
        if (theirs.protocolVersion() != Frame.PROTOCOL_VERSION) {
            refuseAndClose(
                    frame,
                    charge,
                    new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "protocol version "
                                    + theirs.protocolVersion()
                                    + "; this node speaks "
                                    + Frame.PROTOCOL_VERSION));
            return;
        }
        Optional<UUID> expected = theirs.clusterId();
        if (expected.isPresent()
                && ours.clusterId().isPresent()
                && !expected.equals(ours.clusterId())) {
            refuseAndClose(
                    frame,
                    charge,
                    new MirachException(
                            ErrorCode.WRONG_CLUSTER,
                            "this node belongs to cluster "
                                    + ours.clusterId().get()
                                    + ", not "
                                    + expected.get()));
            return;
        }
        peer = theirs.from();
        routes = routes.forPeer(theirs);
        try {
            join(visitor.caller());
        } catch (MirachException e) {
            refuseAndClose(frame, charge, e);
            return;
        }
        greeted = true;
        frames.limit(Frame.MAX_BODY_BYTES);
        reply(frame, charge, JsonBody.encode(ours, channel.alloc()));
    }

    /**
     * From now on it counts for its caller. The name in a HELLO is believed only of who may be a
     * node.
     */
    private void join(Caller caller) {
        party =
                caller.isUnchecked()
                        ? Shares.Party.at(caller.address() + " " + peer)
                        : Shares.Party.of(caller);
        if (!caller.isUnchecked()) {
            Shares.Held connection = routes.limits().connections.take(party, 1);
            channel.closeFuture().addListener(closed -> connection.close());
        }
        // The messages of nodes keep the cluster together.
        IntPredicate isCharged = caller.isUnchecked() ? RequestCost::isData : opcode -> true;
        channel.pipeline()
                .addLast(
                        new ArrivingFrames(
                                frames,
                                routes.limits().arrivingBytes,
                                party,
                                isCharged,
                                config.stallTimeout()));
        Runnable leave = memory.join(party, !caller.isUnchecked() && !party.administers());
        channel.closeFuture().addListener(closed -> leave.run());
    }

    private Optional<MirachException> refusalOf(Hello theirs) {
        Optional<Token> token = theirs.token().flatMap(Token::parse);
        // In this order: the trust may come between the two.
        boolean lags =
                token.filter(
                                told ->
                                        told.trustVersion()
                                                > routes.authenticator().keyring().trustVersion())
                        .isPresent();
        Caller caller = visitor.greets(token);
        if (caller.may(Opcode.HELLO.permission())) {
            return Optional.empty();
        }
        return Optional.of(
                lags
                        ? new MirachException(
                                ErrorCode.NOT_READY, "this node does not know this token yet")
                        : routes.authenticator()
                                .refusal(caller, Opcode.HELLO.permission(), Opcode.HELLO.name()));
    }

    // --- any thread ---

    private void reply(Frame request, long charge, ByteBuf body) {
        outbox.add(new Reply(request.opcode(), request.requestId(), charge, ErrorCode.OK, body));
    }

    private void refuse(Frame request, long charge, Throwable failure) {
        MirachException e = refusal(request, failure);
        ByteBuf body = ErrorReplyCodec.encode(e, channel.alloc());
        outbox.add(new Reply(request.opcode(), request.requestId(), charge, e.code(), body));
    }

    private MirachException refusal(Frame request, Throwable failure) {
        Throwable cause = FutureFailure.cause(failure);
        if (cause instanceof MirachException e) {
            if (e.code() != ErrorCode.OK) {
                return e;
            }
            cause = new IllegalStateException("failed with OK", e);
        }
        LOG.error("opcode {} of {} failed", request.opcode(), peer, cause);
        return new MirachException(ErrorCode.INTERNAL, "internal error; see this node's log");
    }

    // --- on the event loop ---

    private void refuseAndClose(Frame request, long charge, MirachException e) {
        closing = true;
        refuse(request, charge, e);
    }

    private void write(Reply reply) {
        long size = reply.body().readableBytes();
        // From now on what waits to be sent is charged, and no longer what was asked for.
        memory.add(size - reply.chargedBytes());
        requestsInFlight--;
        if (size > Frame.MAX_BODY_BYTES) {
            LOG.error("reply of {} bytes to opcode {} fits no frame", size, reply.opcode());
            replace(reply, ErrorCode.FRAME_TOO_LARGE, "the reply fits no frame");
            return;
        }
        // Thousands of short polls may be answered at once, each with a long map.
        if (reply.opcode() == Opcode.GET_MAP.number()
                && reply.error() == ErrorCode.OK
                && memory.isOverdrawn()) {
            replace(reply, ErrorCode.BACK_PRESSURED, "too many replies are in memory");
            return;
        }
        writtenBytes += size;
        stalls.enqueued(size);
        lastWritten =
                Frame.writeReply(
                        channel,
                        channel.alloc(),
                        reply.opcode(),
                        reply.requestId(),
                        reply.error(),
                        reply.body());
    }

    private void replace(Reply reply, ErrorCode code, String why) {
        long charged = reply.body().readableBytes();
        reply.body().release();
        requestsInFlight++;
        ByteBuf body = ErrorReplyCodec.encode(new MirachException(code, why), channel.alloc());
        write(new Reply(reply.opcode(), reply.requestId(), charged, code, body));
    }

    private void flush() {
        long sent = writtenBytes;
        writtenBytes = 0;
        // One listener for the batch: what was written before has left the memory when its last
        // reply has.
        lastWritten.addListener(
                done -> {
                    memory.add(-sent);
                    regulate();
                });
        if (closing) {
            lastWritten.addListener(ChannelFutureListener.CLOSE);
        }
        channel.flush();
        stalls.watch(peer);
    }

    /** Stops reading above the limits, reads on below half of them. */
    private void regulate() {
        boolean reading = channel.config().isAutoRead();
        if (reading
                && (memory.ownBytes() > config.maxBytesInFlight()
                        || requestsInFlight > config.maxRequestsInFlight())) {
            channel.config().setAutoRead(false);
        } else if (!reading
                && memory.ownBytes() <= config.maxBytesInFlight() / 2
                && requestsInFlight <= config.maxRequestsInFlight() / 2) {
            channel.config().setAutoRead(true);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SkippedFrame skipped) {
            requestsInFlight++;
            regulate();
            refuseForMemory(
                    new Frame(
                            false, skipped.opcode(), skipped.requestId(), 0, Unpooled.EMPTY_BUFFER),
                    0);
            return;
        }
        if (!(event instanceof BrokenFrame broken)) {
            ctx.fireUserEventTriggered(event);
            return;
        }
        // Strangers must not fill the log.
        LOG.atLevel(greeted ? Level.WARN : Level.DEBUG)
                .log(
                        "closing {} {}: {} {}",
                        channel.remoteAddress(),
                        peer,
                        broken.code(),
                        broken.detail());
        if (closing || broken.requestId().isEmpty()) {
            channel.close();
            return;
        }
        requestsInFlight++;
        refuseAndClose(
                new Frame(
                        false,
                        broken.opcode(),
                        broken.requestId().getAsLong(),
                        0,
                        Unpooled.EMPTY_BUFFER),
                0,
                broken.toException());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("connection of {} {} lost", channel.remoteAddress(), peer, cause);
        } else {
            LOG.error("connection of {} {} failed", channel.remoteAddress(), peer, cause);
        }
        channel.close();
    }
}
