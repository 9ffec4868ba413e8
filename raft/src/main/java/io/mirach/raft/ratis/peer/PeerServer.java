package io.mirach.raft.ratis.peer;

import io.mirach.raft.ratis.disk.EntryCache;
import io.mirach.raft.ratis.peer.VoteGuard.Call;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.AppendedMembers;
import org.apache.ratis.server.impl.ListenerTimer;
import org.apache.ratis.server.impl.NoticedMembers;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers peers. A follower's ordinary appends are handed to Ratis on the event loop that received
 * them; what may wait, for a disk or for the end of an election, goes to other threads.
 */
final class PeerServer {
    private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);
    private static final int BACKLOG = 128;
    private static final int THREADS = 16;
    private static final long IDLE_SECONDS = 10;
    // Requests of one connection that wait for those threads; beyond it nothing more is read.
    private static final int MAX_WAITING = 256;
    // A smaller entry holds no whole block, and may free many.
    private static final int BULKY_BYTES = 4096;

    private final RaftServer server;
    private final PeerSettings settings;
    private final EventLoop loop;
    private final ServerBootstrap bootstrap;
    private final ChannelGroup connections;
    private final ThreadPoolExecutor threads;
    private final TasksInOrder order;
    private final SyncedAnswers synced;
    private final UnappliedEntries unapplied;
    private final ByteString ownId;
    private final Consumer<UUID> disconnected;
    private final Exchanges exchanges;
    private final SilentPeers silentPeers;
    private volatile Channel listening;

    /**
     * @param bootstrap with the channel class for {@code loop}
     */
    PeerServer(
            RaftServer server,
            PeerSettings settings,
            EventLoop loop,
            ServerBootstrap bootstrap,
            Consumer<UUID> disconnected,
            Exchanges exchanges) {
        this.exchanges = exchanges;
        this.silentPeers =
                new SilentPeers(
                        loop,
                        settings.silenceMillis(),
                        peer -> settings.guard().replicas().leaderGone(peer));
        this.server = server;
        this.settings = settings;
        this.loop = loop;
        this.disconnected = disconnected;
        this.ownId = ByteString.copyFromUtf8(settings.peerId().toString());
        this.connections = new DefaultChannelGroup(loop, true);
        AtomicInteger number = new AtomicInteger();
        String name = "mirach-peers-" + settings.peerId().toString().substring(0, 8) + "-";
        this.threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        task -> {
                            Thread thread = new Thread(task, name + number.incrementAndGet());
                            thread.setDaemon(true);
                            return thread;
                        });
        this.threads.allowCoreThreadTimeOut(true);
        this.order = new TasksInOrder(loop, threads);
        this.synced = new SyncedAnswers(loop);
        this.unapplied = new UnappliedEntries(loop, settings.memory()::unappliedBytesPerHost);
        this.bootstrap =
                bootstrap
                        .group(loop)
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .option(ChannelOption.SO_BACKLOG, BACKLOG)
                        .childOption(ChannelOption.TCP_NODELAY, true)
                        .childHandler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        connections.add(channel);
                                        settings.connections().accepted(channel);
                                        channel.pipeline().addLast(new Connection());
                                    }
                                });
    }

    void start() throws IOException {
        try {
            listening = bootstrap.bind(settings.address()).sync().channel();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } catch (Exception e) { // Netty throws the bind's own, undeclared.
            throw new IOException(e.getMessage(), e);
        }
    }

    /** For what may wait. */
    Executor threads() {
        return threads;
    }

    /** Ends all connections as soon as the loop is free. Never blocks. */
    void silence() {
        Channel open = listening;
        if (open != null) {
            open.close();
        }
        connections.close();
    }

    void close() {
        Channel open = listening;
        if (open != null) {
            open.close().syncUninterruptibly();
        }
        connections.close().awaitUninterruptibly();
        threads.shutdownNow();
    }

    /** Waits for the requests that {@link #close} has interrupted: a vote changes files. */
    void awaitEnd(long seconds) {
        try {
            if (!threads.awaitTermination(seconds, TimeUnit.SECONDS)) {
                LOG.warn("A closed Raft host still works on a peer's request");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private final class Connection extends FrameReader {
        private Channel channel;
        private FrameWriter writer;
        private UUID peer;
        private boolean appends;
        private int waiting; // Confined to the loop.

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            channel = ctx.channel();
            writer = new FrameWriter(channel);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {
            if (appends) {
                silentPeers.heard(peer);
            }
        }

        @Override
        void frame(ChannelHandlerContext ctx, byte kind, long call, byte[] body)
                throws IOException {
            if (peer == null) {
                greet(kind, call, body);
                return;
            }
            switch (kind) {
                case PeerFrame.APPEND -> append(call, body);
                case PeerFrame.PROBE ->
                        reply(call, body.length == 0 ? PeerFrame.NOTHING : PeerFrame.PADDING);
                case PeerFrame.EXCHANGE -> exchange(call, body);
                case PeerFrame.HISTORY, PeerFrame.STANDING -> {
                    var request = PeerFrame.decode(RaftRpcRequestProto.parser(), body);
                    UUID group = VoteGuard.group(request);
                    later(
                            call,
                            request,
                            () ->
                                    kind == PeerFrame.HISTORY
                                            ? settings.histories().of(group).encode()
                                            : settings.guard().standing(group, peer).encode());
                }
                case PeerFrame.VOTE -> {
                    var request = PeerFrame.decode(RequestVoteRequestProto.parser(), body);
                    later(
                            call,
                            request.getServerRequest(),
                            () ->
                                    settings.guard()
                                            .vote(request, () -> server.requestVote(request)));
                }
                case PeerFrame.START_ELECTION -> {
                    var request = PeerFrame.decode(StartLeaderElectionRequestProto.parser(), body);
                    later(
                            call,
                            request.getServerRequest(),
                            () -> {
                                settings.guard().requireUnmixed(request.getServerRequest());
                                return server.startLeaderElection(request);
                            });
                }
                case PeerFrame.NOTIFY_SNAPSHOT -> {
                    var request = PeerFrame.decode(InstallSnapshotRequestProto.parser(), body);
                    // One at a time, as appends: it may replace the log and the state.
                    later(
                            call,
                            request.getServerRequest(),
                            () ->
                                    settings.guard()
                                            .append(
                                                    request.getServerRequest(),
                                                    () -> notice(request)));
                }
                // Of a newer release. The connection carries other groups, too.
                default ->
                        fail(call, new ProtocolException("UNSUPPORTED kind of request: " + kind));
            }
        }

        private void exchange(long call, byte[] body) {
            try {
                reply(call, exchanges.answer(body));
            } catch (IOException | RuntimeException e) {
                fail(call, e);
            }
        }

        private InstallSnapshotReplyProto notice(InstallSnapshotRequestProto request)
                throws IOException {
            RaftServer.Division division =
                    server.getDivision(
                            ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
            ListenerTimer.end(division);
            NoticedMembers.take(division, request);
            return server.installSnapshot(NoticedMembers.leaveOut(request));
        }

        private void greet(byte kind, long version, byte[] body) throws IOException {
            if (kind != PeerFrame.HELLO || body.length != PeerFrame.HELLO_BYTES) {
                throw new ProtocolException("it is no peer");
            }
            if (!settings.connections().admits(channel, PeerFrame.peerId(body, 0))) {
                channel.writeAndFlush(
                                PeerFrame.text(
                                        channel.alloc(),
                                        PeerFrame.REFUSED,
                                        0,
                                        "this host does not trust that peer"))
                        .addListener(ChannelFutureListener.CLOSE);
                return;
            }
            UUID wanted = PeerFrame.peerId(body, 1);
            String refusal = null;
            if (version != PeerFrame.VERSION) {
                refusal = "this host speaks version " + PeerFrame.VERSION + ", not " + version;
            } else if (!wanted.equals(settings.peerId())) {
                // To be taken for another replica would make one copy count as two.
                refusal = "this host is " + settings.peerId() + ", not " + wanted;
            }
            if (refusal != null) {
                channel.writeAndFlush(
                                PeerFrame.text(channel.alloc(), PeerFrame.REFUSED, 0, refusal))
                        .addListener(ChannelFutureListener.CLOSE);
                return;
            }
            peer = PeerFrame.peerId(body, 0);
            channel.closeFuture().addListener(closed -> disconnected.accept(peer));
            allow(settings.maxMessageBytes());
            channel.writeAndFlush(PeerFrame.welcome(channel.alloc()), channel.voidPromise());
        }

        private void append(long call, byte[] body) throws IOException {
            appends = true;
            AppendEntriesRequestProto request =
                    PeerFrame.decode(AppendEntriesRequestProto.parser(), body);
            RaftRpcRequestProto header = request.getServerRequest();
            checkAddressee(header);
            RaftGroupId group = ProtoUtils.toRaftGroupId(header.getRaftGroupId());
            order.run(
                    group.getUuid(),
                    cannotWait(group, request),
                    () -> append(call, group, request));
        }

        private void append(long call, RaftGroupId group, AppendEntriesRequestProto request) {
            try {
                RaftServer.Division division = server.getDivision(group);
                // First: a replica that refuses entries lags too.
                settings.guard().sent(request);
                if (request.getEntriesCount() > 0
                        && EntryCache.of(division.getRaftStorage()).isFull()) {
                    throw new IOException(
                            "no memory for entries until the disk has written others");
                }
                if (request.getEntriesCount() > 0
                        && !settings.space()
                                .grant(
                                        group.getUuid(),
                                        request.getSerializedSize(),
                                        isBacklog(request))) {
                    throw isBacklog(request)
                            ? new BacklogRefusedException()
                            : new IOException("no disk space for entries until some is freed");
                }
                if (hasMembers(request)) {
                    ListenerTimer.end(division);
                }
                Call<CompletableFuture<AppendEntriesReplyProto>> append =
                        () ->
                                settings.guard()
                                        .append(
                                                request.getServerRequest(),
                                                () -> appendUnlessMixed(request));
                CompletableFuture<AppendEntriesReplyProto> answer =
                        request.getEntriesCount() == 0
                                ? append.run()
                                : synced.append(
                                                division,
                                                () ->
                                                        AppendedMembers.keep(
                                                                division,
                                                                request.getEntriesList(),
                                                                append::run),
                                                channel::isActive)
                                        .thenCombine(
                                                roomBehind(division, request),
                                                (reply, room) -> reply);
                answer.whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                reply(call, reply);
                            } else {
                                fail(call, failure);
                            }
                        });
            } catch (IOException | RuntimeException e) {
                fail(call, e);
            }
        }

        private CompletableFuture<AppendEntriesReplyProto> appendUnlessMixed(
                AppendEntriesRequestProto request) throws IOException {
            return settings.guard().isMixed(request.getServerRequest())
                    ? MixedAnswers.answer(server, request)
                    : server.appendEntriesAsync(
                            PassedEntries.refusable(
                                    server, FirstEntries.committingNoOthers(request)));
        }

        private CompletableFuture<Void> roomBehind(
                RaftServer.Division division, AppendEntriesRequestProto request) {
            if (settings.guard().isMixed(request.getServerRequest())) {
                return CompletableFuture.completedFuture(null);
            }
            return unapplied.received(
                    division.getMemberId().getGroupId().getUuid(),
                    new Progress(division),
                    request.getEntries(0).getIndex(),
                    request.getEntries(request.getEntriesCount() - 1).getIndex(),
                    request.getSerializedSize());
        }

        /** For what may wait. */
        private void later(long call, RaftRpcRequestProto header, Call<? extends MessageLite> work)
                throws IOException {
            checkAddressee(header);
            if (++waiting >= MAX_WAITING) {
                channel.config().setAutoRead(false);
            }
            threads.execute(
                    () -> {
                        try {
                            reply(call, work.run());
                        } catch (IOException | RuntimeException e) {
                            fail(call, e);
                        } finally {
                            oneLessWaits();
                        }
                    });
        }

        private void oneLessWaits() {
            try {
                loop.execute(
                        () -> {
                            if (--waiting < MAX_WAITING) {
                                channel.config().setAutoRead(true);
                            }
                        });
            } catch (RejectedExecutionException e) {
                LOG.debug("Nothing is read any more");
            }
        }

        private void checkAddressee(RaftRpcRequestProto header) throws IOException {
            if (!header.getReplyId().equals(ownId)) {
                throw new ProtocolException("a request for another host");
            }
        }

        private void reply(long call, MessageLite reply) {
            writer.write(PeerFrame.encode(channel.alloc(), PeerFrame.REPLY, call, reply));
        }

        private void fail(long call, Throwable failure) {
            Throwable cause = JavaUtils.unwrapCompletionException(failure);
            LOG.debug("A request of {} failed", peer, cause);
            channel.writeAndFlush(
                    PeerFrame.failed(channel.alloc(), call, cause), channel.voidPromise());
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (cause instanceof ProtocolException && peer != null) {
                LOG.warn("Peer {} ({}) is cut off: {}", peer, ctx.channel(), cause.getMessage());
            } else if (cause instanceof IOException
                    || cause instanceof RejectedExecutionException) {
                LOG.debug("The connection of peer {} ends: {}", peer, cause.toString());
            } else {
                LOG.error("A request of peer {} could not be handled", peer, cause);
            }
            ctx.close();
        }
    }

    private record Progress(RaftServer.Division division) implements UnappliedEntries.Replica {
        @Override
        public long applied() {
            DivisionInfo info = division.getInfo();
            return info.isAlive() ? info.getLastAppliedIndex() : Long.MAX_VALUE;
        }

        @Override
        public long committed() {
            return division.getRaftLog().getLastCommittedIndex();
        }
    }

    /** Whether this replica follows in that term already, and goes on to: no role has to change. */
    private boolean cannotWait(RaftGroupId group, AppendEntriesRequestProto request) {
        try {
            DivisionInfo info = server.getDivision(group).getInfo();
            return (info.isFollower() || info.isListener() && !hasMembers(request))
                    && info.getCurrentTerm() == request.getLeaderTerm();
        } catch (IOException e) {
            return false; // No such group, or one that is only just being opened.
        }
    }

    private static boolean isBacklog(AppendEntriesRequestProto request) {
        return ToldCommits.isFarBehind(request)
                && request.getEntriesList().stream()
                        .anyMatch(entry -> entry.getSerializedSize() >= BULKY_BYTES);
    }

    private static boolean hasMembers(AppendEntriesRequestProto request) {
        for (LogEntryProto entry : request.getEntriesList()) {
            if (entry.hasConfigurationEntry()) {
                return true;
            }
        }
        return false;
    }
}
