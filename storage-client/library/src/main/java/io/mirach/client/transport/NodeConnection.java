package io.mirach.client.transport;

import io.mirach.protocol.BrokenFrame;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.ErrorReplyCodec;
import io.mirach.protocol.Frame;
import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.collection.LongObjectHashMap;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to one node, with many requests in flight. Once closed it stays so. {@link
 * #request}, {@link #close} and the counters may be used by any thread; all else is confined to the
 * connection's event loop.
 */
final class NodeConnection {
    private static final Logger LOG = LoggerFactory.getLogger(NodeConnection.class);
    private static final long TICK_MS = 100;
    private static final long HELLO_ID = 0;
    private static final long PING_ID = 1;
    private static final long TIMED_PING_ID = 2;
    private static final long FIRST_ID = 3;
    // TLS encrypts a copy of all that is written, so requests beyond this wait unencrypted.
    private static final WriteBufferWaterMark ENCRYPTED_BYTES =
            new WriteBufferWaterMark(512 << 10, 1 << 20);

    private final NodeAddress address;
    private final TransportConfig config;
    private final Supplier<Hello> greeting;
    private final Supplier<Optional<UUID>> clusterId;
    private final EventLoop loop;
    private final RoundTripProbe probe;
    private final Silence silence;
    private final WriteBatch<Call> outbox;
    private final AtomicInteger requestsInFlight = new AtomicInteger();
    private final AtomicLong bytesInFlight = new AtomicLong();

    private final LongObjectHashMap<Call> pending = new LongObjectHashMap<>();
    private final Deque<Call> unwritten = new ArrayDeque<>();
    private final CompletableFuture<String> nodeName = new CompletableFuture<>();
    private Channel channel;
    private long nextId = FIRST_ID;
    private boolean ticking;
    private boolean encrypts;

    private volatile boolean greeted;
    // Why it closed; set once.
    private volatile MirachException closedBy;

    NodeConnection(
            NodeAddress address,
            TransportConfig config,
            Supplier<Hello> greeting,
            Supplier<Optional<UUID>> clusterId,
            EventLoop loop,
            RoundTripProbe probe,
            Silence silence) {
        this.address = address;
        this.config = config;
        this.greeting = greeting;
        this.clusterId = clusterId;
        this.loop = loop;
        this.probe = probe;
        this.silence = silence;
        this.outbox = new WriteBatch<>(loop, this::send, this::flush, this::refuse);
    }

    /** Why it closed; empty while open or opening. */
    Optional<MirachException> closedBy() {
        return Optional.ofNullable(closedBy);
    }

    /** Completes when the peer answers HELLO. */
    CompletableFuture<String> nodeName() {
        return nodeName;
    }

    /** Whether the peer ever answered HELLO. */
    boolean wasGreeted() {
        return greeted;
    }

    /** See {@link NodeConnections#request}. */
    CompletableFuture<ByteBuf> request(
            Opcode opcode,
            ByteBuf body,
            Duration timeout,
            Supplier<Optional<MirachException>> abandoned) {
        Call call = new Call(opcode, body, System.nanoTime() + timeout.toNanos(), abandoned);
        int requests = requestsInFlight.incrementAndGet();
        long bytes = bytesInFlight.addAndGet(call.bodyBytes);
        if (requests > config.maxRequestsInFlight() || bytes > config.maxBytesInFlight()) {
            fail(
                    call,
                    new MirachException(
                            ErrorCode.BACK_PRESSURED,
                            "too much in flight to " + address + " already"));
        } else {
            outbox.add(call);
        }
        return call.reply;
    }

    void open(Class<? extends Channel> channelClass, InetSocketAddress resolved) {
        ChannelFuture connecting =
                new Bootstrap()
                        .group(loop)
                        .channel(channelClass)
                        .option(ChannelOption.TCP_NODELAY, true)
                        .option(ChannelOption.SO_KEEPALIVE, true)
                        .option(
                                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                                (int) config.connectTimeout().toMillis())
                        .handler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel opened) {
                                        opened.pipeline()
                                                .addLast(new FrameDecoder())
                                                .addLast(new Receiver());
                                    }
                                })
                        .connect(resolved);
        connecting.addListener(
                done -> {
                    if (done.isSuccess()) {
                        ClusterSocket.setUp(connecting.channel());
                        config.credentials().secure(connecting.channel());
                        greet(connecting.channel());
                    } else {
                        closed(unreachable("cannot connect: " + done.cause().getMessage()));
                    }
                });
    }

    private void greet(Channel opened) {
        channel = opened;
        if (closedBy != null) {
            opened.close();
            return;
        }
        encrypts = opened.pipeline().get(SslHandler.class) != null;
        opened.config().setWriteBufferWaterMark(ENCRYPTED_BYTES);
        Hello hello = greeting.get();
        Frame.writeRequest(
                opened,
                opened.alloc(),
                Opcode.HELLO,
                HELLO_ID,
                JsonBody.encode(hello, opened.alloc()));
        opened.flush();
        loop.schedule(
                () -> {
                    if (!greeted) {
                        closed(unreachable("no answer to HELLO"));
                    }
                },
                config.connectTimeout().toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** Ends the connection; what is in flight fails with {@code cause}. Any thread. */
    void close(MirachException cause) {
        if (loop.inEventLoop()) {
            closed(cause);
        } else if (loop.isShuttingDown()) {
            // The loop closes its channels; their requests fail by channelInactive.
            LOG.debug("{}: event loop is ending", address);
        } else {
            loop.execute(() -> closed(cause));
        }
    }

    private MirachException unreachable(String detail) {
        return new MirachException(ErrorCode.UNREACHABLE, address + ": " + detail);
    }

    // --- on the event loop ---

    private void send(Call call) {
        if (closedBy != null) {
            fail(call, closedBy);
        } else if (!greeted) {
            unwritten.add(call);
            // A read from a follower has far less time than a connection.
            if (call.opcode == Opcode.READ) {
                startTicking();
            }
        } else if (call.reply.isDone()) {
            // Given up by the one who asked, before anything was sent.
            fail(call, unreachable("cancelled"));
        } else if (call.opcode != Opcode.WRITE || (unwritten.isEmpty() && takesMore())) {
            // Reads and renewals need not wait behind the payload of writes.
            write(call);
        } else {
            unwritten.add(call);
            startTicking();
        }
    }

    private boolean takesMore() {
        return !encrypts || channel.isWritable();
    }

    private void writeWaiting() {
        while (!unwritten.isEmpty() && takesMore()) {
            Call call = unwritten.remove();
            whyUnwanted(call).ifPresentOrElse(why -> fail(call, why), () -> write(call));
        }
        channel.flush();
    }

    private Optional<MirachException> whyUnwanted(Call call) {
        return call.reply.isDone() ? Optional.of(unreachable("cancelled")) : call.abandoned.get();
    }

    private void write(Call call) {
        long id = nextId++;
        pending.put(id, call);
        try {
            Frame.writeRequest(channel, channel.alloc(), call.opcode, id, call.takeBody());
        } catch (MirachException tooLarge) {
            pending.remove(id);
            fail(call, tooLarge);
            return;
        }
        startTicking();
    }

    private void startTicking() {
        if (!ticking) {
            ticking = true;
            silence.ended(System.nanoTime());
            loop.schedule(this::tick, TICK_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void flush() {
        if (channel != null) {
            channel.flush();
        }
    }

    private void refuse(Call call) {
        fail(call, unreachable("event loop has ended"));
    }

    private void fail(Call call, MirachException cause) {
        MirachException failure = call.isWritten() ? cause : NeverSent.mark(cause);
        call.dropBody();
        release(call);
        call.reply.completeExceptionally(failure);
    }

    private void release(Call call) {
        requestsInFlight.decrementAndGet();
        bytesInFlight.addAndGet(-call.bodyBytes);
    }

    /**
     * Runs while requests are in flight: ends those that are overdue, times the network, and looks
     * for life.
     */
    private void tick() {
        if (closedBy != null) {
            return;
        }
        long now = System.nanoTime();
        List<Call> overdue = new ArrayList<>();
        takeOverdue(pending.values().iterator(), now, overdue);
        takeOverdue(unwritten.iterator(), now, overdue);
        // Who is told may ask again at once, which changes what is pending.
        for (Call call : overdue) {
            String detail = address + ": no answer to " + call.opcode;
            fail(call, new MirachException(ErrorCode.TIMEOUT, detail));
        }
        dropAbandoned();
        if (greeted && probe.begin(nextId - FIRST_ID, System.nanoTime())) {
            ping(TIMED_PING_ID);
        }
        if (pending.isEmpty() && unwritten.isEmpty()) {
            ticking = false;
            return;
        }
        Silence.Verdict verdict =
                greeted ? silence.judge(now, this::onlyPolls) : Silence.Verdict.WAIT;
        if (verdict == Silence.Verdict.CLOSE) {
            closed(unreachable("silent for " + config.deadAfter().toMillis() + " ms"));
            return;
        }
        if (verdict == Silence.Verdict.PING) {
            ping(PING_ID);
        }
        loop.schedule(this::tick, TICK_MS, TimeUnit.MILLISECONDS);
    }

    private void dropAbandoned() {
        List<Runnable> failures = new ArrayList<>();
        unwritten.removeIf(
                call -> {
                    Optional<MirachException> abandoned = whyUnwanted(call);
                    abandoned.ifPresent(why -> failures.add(() -> fail(call, why)));
                    return abandoned.isPresent();
                });
        failures.forEach(Runnable::run);
    }

    private static void takeOverdue(Iterator<Call> calls, long now, List<Call> overdue) {
        while (calls.hasNext()) {
            Call call = calls.next();
            if (call.deadlineNanos - now <= 0) {
                calls.remove();
                overdue.add(call);
            }
        }
    }

    private boolean onlyPolls() {
        return pending.values().stream()
                .allMatch(call -> call.opcode == Opcode.GET_MAP || call.opcode == Opcode.GET_TRUST);
    }

    private void ping(long id) {
        Frame.writeRequest(channel, channel.alloc(), Opcode.PING, id, Unpooled.EMPTY_BUFFER);
        channel.flush();
    }

    private void closed(MirachException reason) {
        if (closedBy != null) {
            return;
        }
        MirachException cause = greeted ? reason : NeverSent.mark(reason);
        closedBy = cause;
        LOG.debug("connection to {} closed: {}", address, cause.getMessage());
        if (channel != null) {
            channel.close();
        }
        // Completing a reply may issue the next request, which finds the connection closed.
        for (Call call = unwritten.poll(); call != null; call = unwritten.poll()) {
            fail(call, cause);
        }
        Call[] calls = pending.values().toArray(new Call[0]);
        pending.clear();
        for (Call call : calls) {
            fail(call, cause);
        }
    }

    private void greeted(Frame frame) {
        if (frame.error() != 0) {
            MirachException refusal = ErrorReplyCodec.decode(frame.error(), frame.body());
            // A node that lags has not heard of a new key yet. Guests must wait then, not fail.
            boolean mayLag =
                    refusal.code() == ErrorCode.UNAUTHENTICATED
                            && config.credentials().token().isEmpty();
            closed(
                    mayLag
                            ? unreachable(refusal.getMessage())
                            : new MirachException(
                                            refusal.code(), address + ": " + refusal.getMessage())
                                    .withRemedy(refusal.remedy()));
            return;
        }
        Hello hello = JsonBody.decode(frame.body(), Hello.class);
        Optional<UUID> expected = clusterId.get();
        if (expected.isPresent() && !expected.equals(hello.clusterId())) {
            closed(
                    hello.clusterId().isEmpty()
                            ? new MirachException(
                                    ErrorCode.NOT_INITIALISED,
                                    address + ": this node belongs to no cluster yet")
                            : new MirachException(
                                    ErrorCode.WRONG_CLUSTER,
                                    address
                                            + ": this node belongs to cluster "
                                            + hello.clusterId().get()
                                            + ", not "
                                            + expected.get()));
            return;
        }
        nodeName.complete(hello.from());
        greeted = true;
        writeWaiting();
    }

    private void received(Frame frame) {
        if (!frame.reply()) {
            frame.body().release();
            closed(unreachable("sent a request to a client"));
            return;
        }
        if (frame.requestId() == HELLO_ID && !greeted) {
            greeted(frame);
            return;
        }
        Call call = pending.remove(frame.requestId());
        if (call == null) {
            // The answer to a PING, or one that was given up.
            frame.body().release();
            if (frame.requestId() == TIMED_PING_ID) {
                probe.answered(nodeName.getNow(""), System.nanoTime());
            }
            return;
        }
        if (frame.error() != 0) {
            fail(call, ErrorReplyCodec.decode(frame.error(), frame.body()));
            return;
        }
        release(call);
        if (!call.reply.complete(frame.body())) {
            frame.body().release();
        }
    }

    private final class Receiver extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            received((Frame) message);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            silence.ended(System.nanoTime());
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext ctx) {
            if (greeted && !unwritten.isEmpty() && takesMore()) {
                // Not immediately: this runs inside a flush.
                loop.execute(NodeConnection.this::writeWaiting);
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof BrokenFrame broken) {
                closed(unreachable("sent " + broken.code() + ": " + broken.detail()));
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            closed(unreachable("connection lost"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (!(cause instanceof java.io.IOException || cause instanceof MirachException)) {
                LOG.error("connection to {} failed", address, cause);
            }
            closed(unreachable(String.valueOf(cause.getMessage())));
        }
    }
}
