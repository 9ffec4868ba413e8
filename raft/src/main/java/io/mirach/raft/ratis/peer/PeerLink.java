package io.mirach.raft.ratis.peer;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection on which this host asks one peer. It is made when somebody needs it, and made
 * again while appenders are attached. Many requests are in flight at once.
 *
 * <p>A large probe goes first, and again every few seconds. Where only small packets pass, it holds
 * up the heartbeats and votes behind it: a host that cannot move data neither stays nor becomes a
 * leader.
 *
 * <p>Confined to its event loop, except for {@link #loop}, {@link #address}, {@link #call} and
 * {@link #callIfKnown}.
 */
final class PeerLink {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

    // The peer's kernel answers at once. Its greeting may queue, like any other answer.
    private static final int CONNECT_MILLIS = 1000;
    // Nothing at all for so long, though answers are due: packets are lost on the way. A new
    // connection is back sooner than TCP's next try, which comes after ever longer pauses.
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long WATCH_MILLIS = 500;
    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);
    // A few large entries may wait for the socket; more waits in the log.
    private static final int MAX_UNSENT_BYTES = 2 << 20;
    private static final int MIN_UNSENT_BYTES = 64 << 10;
    private static final long MIN_BACKOFF_MILLIS = 20;
    private static final long MAX_BACKOFF_MILLIS = 1000;

    /** Who sends on this link. Called on the loop. */
    interface User {
        /** Requests may be sent. Also called when they may be sent again. */
        void ready();

        /** What was sent and not answered may or may not have arrived. */
        void lost();
    }

    /** Hears what became of one request, on the loop; exactly one of the two is called. */
    interface Answer {
        void reply(byte[] body) throws IOException;

        void failed(IOException cause);
    }

    /** The peer answered that it could not do what it was asked. */
    static sealed class PeerFailedException extends IOException permits BacklogRefusedException {
        private static final long serialVersionUID = 1L;

        PeerFailedException(String message) {
            super(message);
        }
    }

    private enum State {
        DOWN,
        CONNECTING,
        UP
    }

    private final PeerSettings settings;
    private final UUID peer;
    private final EventLoop loop;
    private final boolean replicates;
    private final Bootstrap bootstrap;
    private final Set<User> users = new LinkedHashSet<>();
    private final LongObjectMap<Answer> waiting = new LongObjectHashMap<>();
    private final List<Runnable> onceConnected = new ArrayList<>();
    private final SendingTurns turns = new SendingTurns(this::hasRoom);
    private volatile HostPort address;
    private State state = State.DOWN;
    private boolean wasUp = true; // So that the first failure is told.
    private boolean closed;
    private Channel channel;
    private FrameWriter writer;
    private UnreadBytes unread = new UnreadBytes();
    private byte newestKind;
    private boolean probing;
    private long probedNanos;
    private long lastCall;
    private long silentSince;
    private long backoffMillis = MIN_BACKOFF_MILLIS;
    private ScheduledFuture<?> retry;

    /**
     * @param bootstrap with the channel class for {@code loop}
     * @param replicates whether it carries entries and votes. Only then does it probe, and log
     */
    PeerLink(
            PeerSettings settings,
            UUID peer,
            HostPort address,
            EventLoop loop,
            Bootstrap bootstrap,
            boolean replicates) {
        this.replicates = replicates;
        this.settings = settings;
        this.peer = peer;
        this.address = address;
        this.loop = loop;
        this.bootstrap =
                bootstrap
                        .clone(loop)
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                        .option(ChannelOption.TCP_NODELAY, true);
    }

    EventLoop loop() {
        return loop;
    }

    /** The peer has moved; the next connection goes there. Thread-safe. */
    void address(HostPort moved) {
        address = moved;
    }

    /**
     * Asks once, waiting for a connection if need be. Thread-safe.
     *
     * @return completes with the reply's body, on the loop, or exceptionally with an IOException
     */
    CompletableFuture<byte[]> call(byte kind, MessageLite request) {
        return ask(answer -> sendOrFail(kind, request, answer));
    }

    /** As {@link #call}; empty from a peer that does not know the kind. */
    CompletableFuture<Optional<byte[]>> callIfKnown(byte kind, MessageLite request) {
        return ask(answer -> {
                    if (isUp() && kind > newestKind) {
                        answer.reply(new byte[0]);
                    } else {
                        sendOrFail(kind, request, answer);
                    }
                })
                .thenApply(body -> body.length == 0 ? Optional.empty() : Optional.of(body));
    }

    private record Awaited(CompletableFuture<byte[]> future) implements Answer {
        @Override
        public void reply(byte[] body) {
            future.complete(body);
        }

        @Override
        public void failed(IOException cause) {
            future.completeExceptionally(cause);
        }
    }

    private CompletableFuture<byte[]> ask(Consumer<Awaited> send) {
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        try {
            loop.execute(() -> whenConnected(() -> send.accept(new Awaited(reply))));
        } catch (RejectedExecutionException e) {
            reply.completeExceptionally(new IOException("this host is closed", e));
        }
        return reply;
    }

    private void whenConnected(Runnable task) {
        if (state == State.UP || closed) {
            task.run();
            return;
        }
        onceConnected.add(task);
        connect();
    }

    private void sendOrFail(byte kind, MessageLite request, Answer answer) {
        if (isUp()) {
            if (isProbeDue()) {
                probe();
            }
            send(kind, request, answer);
        } else {
            answer.failed(new ConnectException("no connection to " + peer + " at " + address));
        }
    }

    // ---- On the loop ----

    void attach(User user) {
        if (users.add(user) && state == State.DOWN) {
            connect();
        }
    }

    void detach(User user) {
        users.remove(user);
        turns.leave(user);
    }

    boolean isUp() {
        return state == State.UP;
    }

    /** Up, and what was sent before piles up neither here nor at the peer. */
    boolean hasRoom() {
        return state == State.UP && channel.isWritable() && unread.hasRoom();
    }

    /** Whether it may send one request with entries. If not, it hears when it may. */
    boolean takeTurn(User user) {
        return turns.take(user);
    }

    /** Only while {@link #isUp}. */
    void send(byte kind, MessageLite request, Answer answer) {
        long call = ++lastCall;
        long now = System.nanoTime();
        if (waiting.isEmpty()) {
            silentSince = now;
        }
        waiting.put(call, answer);
        // First, since writing may let other users send.
        Optional<UnreadBytes.Mark> mark =
                replicates ? unread.sent(request.getSerializedSize(), now) : Optional.empty();
        writer.write(PeerFrame.encode(channel.alloc(), kind, call, request));
        if (mark.isPresent() && isUp()) {
            sendMark(mark.get());
        }
    }

    /** A future would swallow a sender's error, and the senders behind it would wait for ever. */
    private void sendMark(UnreadBytes.Mark mark) {
        send(
                PeerFrame.PROBE,
                PeerFrame.NOTHING,
                new Answer() {
                    @Override
                    public void reply(byte[] body) {
                        unread.answered(mark, System.nanoTime());
                        turns.call();
                    }

                    @Override
                    public void failed(IOException cause) {
                        // The link is lost, and the next connection counts anew.
                    }
                });
    }

    private void connect() {
        if (state != State.DOWN || closed) {
            return;
        }
        if (retry != null) {
            retry.cancel(false);
            retry = null;
        }
        state = State.CONNECTING;
        Reader reader = new Reader();
        ChannelFuture connected = bootstrap.clone().handler(reader).connect(address.unresolved());
        channel = connected.channel();
        writer = new FrameWriter(channel);
        connected.addListener(
                done -> {
                    if (done.isSuccess()) {
                        settings.connections().connected(channel);
                        channel.writeAndFlush(
                                PeerFrame.hello(channel.alloc(), settings.peerId(), peer),
                                channel.voidPromise());
                        loop.schedule(
                                () -> reader.greetedInTime(connected.channel()),
                                SILENCE_NANOS,
                                TimeUnit.NANOSECONDS);
                    } else {
                        down(connected.channel(), done.cause().getMessage());
                    }
                });
    }

    /** See {@link io.mirach.raft.RaftMemory#windowBytesPerFollower}. */
    long windowBytes() {
        return settings.memory().windowBytesPerFollower();
    }

    private void limitUnsent() {
        long share = settings.memory().unsentBytesPerConnection();
        int most = (int) Math.max(MIN_UNSENT_BYTES, Math.min(MAX_UNSENT_BYTES, share));
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(most / 4, most));
    }

    private void up() {
        limitUnsent();
        state = State.UP;
        unread = new UnreadBytes();
        backoffMillis = MIN_BACKOFF_MILLIS;
        silentSince = System.nanoTime();
        if (replicates) {
            probe();
        } else {
            works();
        }
        Channel watched = channel;
        loop.schedule(() -> watch(watched), WATCH_MILLIS, TimeUnit.MILLISECONDS);
        runOnceConnected();
        List.copyOf(users).forEach(User::ready);
        turns.call();
    }

    private boolean isProbeDue() {
        return replicates && !probing && System.nanoTime() - probedNanos > PROBE_NANOS;
    }

    private void probe() {
        probing = true;
        probedNanos = System.nanoTime();
        CompletableFuture<byte[]> echo = new CompletableFuture<>();
        echo.thenRun(this::works);
        send(PeerFrame.PROBE, PeerFrame.PADDING, new Awaited(echo));
    }

    private void works() {
        probing = false;
        if (!wasUp && replicates) {
            LOG.info("Connected to peer {} at {}", peer, address);
        }
        wasUp = true;
    }

    private void watch(Channel watched) {
        if (watched != channel || state != State.UP) {
            return;
        }
        if (!waiting.isEmpty() && System.nanoTime() - silentSince > SILENCE_NANOS) {
            down(
                    watched,
                    "it answers nothing" + (probing ? ", or large packets are lost (MTU)" : ""));
            return;
        }
        limitUnsent();
        if (!users.isEmpty() && isProbeDue()) {
            probe();
        }
        loop.schedule(() -> watch(watched), WATCH_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void down(Channel from, String why) {
        if (from != channel || state == State.DOWN) {
            return;
        }
        state = State.DOWN;
        channel.close();
        if (wasUp && !closed && replicates) {
            LOG.warn("No connection to peer {} at {}: {}", peer, address, why);
        }
        wasUp = false;
        if (!users.isEmpty() && !closed) {
            retry = loop.schedule(this::connect, backoffMillis, TimeUnit.MILLISECONDS);
            backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        }
        // Users first: what they still hold as sent tells them where to go on.
        List.copyOf(users).forEach(User::lost);
        List<Answer> lost = new ArrayList<>(waiting.values());
        waiting.clear();
        IOException cause = new ConnectException("connection to " + peer + " lost: " + why);
        lost.forEach(answer -> answer.failed(cause));
        runOnceConnected();
    }

    private void runOnceConnected() {
        List<Runnable> tasks = List.copyOf(onceConnected);
        onceConnected.clear();
        tasks.forEach(Runnable::run);
    }

    void close() {
        closed = true;
        down(channel, "this host is closing");
        users.clear();
    }

    private final class Reader extends FrameReader {
        private boolean greeted;

        void greetedInTime(Channel own) {
            if (!greeted) {
                down(own, "it does not greet");
            }
        }

        @Override
        void frame(ChannelHandlerContext ctx, byte kind, long call, byte[] body)
                throws IOException {
            if (ctx.channel() != channel) {
                return;
            }
            silentSince = System.nanoTime();
            if (!greeted) {
                greeting(kind, call, body);
                return;
            }
            Answer answer = waiting.remove(call);
            if (answer == null) {
                throw new ProtocolException("an answer to a request that was not sent");
            }
            switch (kind) {
                case PeerFrame.REPLY -> answer.reply(body);
                case PeerFrame.FAILED -> answer.failed(PeerFrame.failure(body));
                default -> throw new ProtocolException("an unknown kind of answer: " + kind);
            }
        }

        private void greeting(byte kind, long call, byte[] body) throws IOException {
            if (kind == PeerFrame.REFUSED) {
                throw new ProtocolException(PeerFrame.text(body));
            }
            if (kind != PeerFrame.WELCOME || call != PeerFrame.VERSION) {
                throw new ProtocolException("it does not speak version " + PeerFrame.VERSION);
            }
            if (body.length == 0 || body[0] < PeerFrame.EXCHANGE) {
                throw new ProtocolException("it runs a release older than 0.6.0");
            }
            greeted = true;
            newestKind = body[0];
            allow(settings.maxMessageBytes());
            up();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext ctx) {
            turns.call();
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            down(ctx.channel(), "it closed the connection");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (cause instanceof RuntimeException) {
                LOG.error("Peer {} sent what could not be handled", peer, cause);
            }
            down(ctx.channel(), String.valueOf(cause.getMessage()));
        }
    }
}
