package io.mirach.raft.ratis.peer;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.apache.ratis.util.ProtoUtils;

/**
 * One host's connections: a {@link PeerServer} that answers, on one event loop, and a {@link
 * PeerLink} to each peer to ask, all on another. Two loops, since an append may wait for the end of
 * an election, which waits for answers. Thread-safe.
 */
final class PeerRpc implements RaftServerRpc {
    private static final long CLOSE_SECONDS = 3;
    // Ratis does not report a lost election.
    private static final long CANDIDACY_POLL_MS = 20;

    private final PeerTransport type;
    private final PeerSettings settings;
    private final MultiThreadIoEventLoopGroup loops;
    private final PeerServer server;
    private final Exchanges exchanges;
    private final EventLoop answeringLoop;
    private final EventLoop askingLoop;
    private final Bootstrap asking;
    private final PeerNames names = new PeerNames(InetAddress::getByName);
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Map<UUID, PeerLink> links = new ConcurrentHashMap<>();
    // They count more than what the members of a group were given.
    private final Map<UUID, HostPort> found = new ConcurrentHashMap<>();

    PeerRpc(PeerTransport type, RaftServer server, PeerSettings settings) {
        this.type = type;
        this.settings = settings;
        boolean epoll = Epoll.isAvailable();
        this.loops =
                new MultiThreadIoEventLoopGroup(
                        2,
                        new DefaultThreadFactory(
                                "mirach-raft-" + settings.peerId().toString().substring(0, 8),
                                true),
                        epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
        this.askingLoop = loops.next();
        this.asking =
                new Bootstrap()
                        .channel(epoll ? EpollSocketChannel.class : NioSocketChannel.class)
                        .resolver(names);
        this.answeringLoop = loops.next();
        this.exchanges =
                new Exchanges(
                        peer -> Optional.ofNullable(found.get(peer)),
                        (peer, address) ->
                                new PeerLink(settings, peer, address, askingLoop, asking, false));
        this.server =
                new PeerServer(
                        server,
                        settings,
                        answeringLoop,
                        new ServerBootstrap()
                                .channel(
                                        epoll
                                                ? EpollServerSocketChannel.class
                                                : NioServerSocketChannel.class),
                        this::disconnected,
                        exchanges);
    }

    private void disconnected(UUID peer) {
        PeerLink link = links.get(peer);
        if (link != null && !closed.get()) {
            new LeaderCheck(peer, link, settings.guard().replicas()).run();
        }
    }

    Exchanges exchanges() {
        return exchanges;
    }

    EventLoop askingLoop() {
        return askingLoop;
    }

    EventLoop answeringLoop() {
        return answeringLoop;
    }

    PeerLink link(FollowerInfo follower) {
        return link(follower.getPeer());
    }

    private PeerLink link(RaftPeer peer) {
        return links.computeIfAbsent(
                UUID.fromString(peer.getId().toString()),
                id -> new PeerLink(settings, id, addressOf(id, peer), askingLoop, asking, true));
    }

    private HostPort addressOf(UUID id, RaftPeer peer) {
        HostPort known = found.get(id);
        return known != null ? known : HostPort.parse(peer.getAddress());
    }

    /** A peer is there from now on. */
    void reach(UUID peer, HostPort address) {
        found.put(peer, address);
        names.lookUpAhead(address.host());
        PeerLink link = links.get(peer);
        if (link != null) {
            link.address(address);
        }
    }

    /** Neither answers nor asks from now on. Never blocks. */
    void silence() {
        if (!closed.get()) {
            server.silence();
            askingLoop.execute(this::closeLinks);
        }
    }

    private void closeLinks() {
        links.values().forEach(PeerLink::close);
        exchanges.close();
    }

    // ---- RaftServerRpc ----

    @Override
    public RpcType getRpcType() {
        return type;
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return settings.address();
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        for (RaftPeer peer : peers) {
            if (!peer.getId().toString().equals(settings.peerId().toString())) {
                link(peer).address(addressOf(UUID.fromString(peer.getId().toString()), peer));
            }
        }
    }

    @Override
    public void start() throws IOException {
        try {
            server.start();
        } catch (IOException e) {
            // Ratis does not close what did not start.
            close();
            throw e;
        }
    }

    @Override
    public void handleException(RaftPeerId peer, Exception e, boolean reconnect) {
        // Links connect again by themselves.
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        settings.guard().asking(request);
        requireSameHistory(request.getServerRequest());
        // Only now: by comparing, a mixed replica too finds out that it was outvoted.
        settings.guard().requireUnmixed(request.getServerRequest());
        settings.guard().requireFarEnough(request);
        byte[] reply =
                awaitAsCandidate(
                        request.getServerRequest(), link -> link.call(PeerFrame.VOTE, request));
        return settings.guard()
                .answered(request, PeerFrame.decode(RequestVoteReplyProto.parser(), reply));
    }

    /**
     * Ratis holds back a former candidate's own vote until its election has ended. A silent voter
     * would make that a whole timeout.
     */
    private <T> T awaitAsCandidate(
            RaftRpcRequestProto header, Function<PeerLink, CompletableFuture<T>> call)
            throws IOException {
        return await(
                header,
                link -> {
                    CompletableFuture<T> answer = call.apply(link).copy();
                    endWithCandidacy(VoteGuard.group(header), answer);
                    return answer;
                });
    }

    private void endWithCandidacy(UUID group, CompletableFuture<?> answer) {
        if (!settings.guard().replicas().isCandidate(group)) {
            answer.completeExceptionally(new IOException("the election in " + group + " is over"));
        } else if (!answer.isDone()) {
            CompletableFuture.delayedExecutor(CANDIDACY_POLL_MS, TimeUnit.MILLISECONDS)
                    .execute(() -> endWithCandidacy(group, answer));
        }
    }

    /**
     * Terms and indexes of two histories say nothing about each other, so no vote rests on them.
     */
    private void requireSameHistory(RaftRpcRequestProto header) throws IOException {
        UUID group = VoteGuard.group(header);
        TermHistory own = settings.histories().of(group);
        if (own.leads()) {
            // By the time it answers, the voter may have entries that this history lacks.
            throw new IOException("the election in " + group + " is over");
        }
        UUID voter = UUID.fromString(header.getReplyId().toStringUtf8());
        TermHistory voters =
                TermHistory.decode(
                        awaitAsCandidate(header, link -> link.call(PeerFrame.HISTORY, header)));
        boolean contradicts = own.contradicts(voters);
        settings.histories().compared(group, voter, voters, contradicts);
        if (contradicts) {
            throw new IOException("peer " + voter + " has another history of " + group);
        }
    }

    /** Whether a follower's history contradicts that of its leader here. */
    CompletableFuture<Boolean> contradicts(RaftGroupId group, FollowerInfo follower) {
        RaftRpcRequestProto header =
                RaftRpcRequestProto.newBuilder()
                        .setReplyId(follower.getId().toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
                        .build();
        return link(follower)
                .call(PeerFrame.HISTORY, header)
                .thenApplyAsync(
                        told -> {
                            try {
                                return settings.histories()
                                        .of(group.getUuid())
                                        .contradicts(TermHistory.decode(told));
                            } catch (IOException e) {
                                throw new CompletionException(e);
                            }
                        },
                        server.threads());
    }

    /** Never fails: empty if the peer gives no answer in time. */
    CompletableFuture<Optional<Standing>> standing(UUID group, UUID peer) {
        PeerLink link = links.get(peer);
        if (link == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        RaftRpcRequestProto header =
                RaftRpcRequestProto.newBuilder()
                        .setReplyId(RaftPeerId.valueOf(peer.toString()).toByteString())
                        .setRaftGroupId(
                                ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(group)))
                        .build();
        return link.callIfKnown(PeerFrame.STANDING, header)
                .thenApply(
                        told -> {
                            try {
                                return Optional.of(
                                        told.isPresent()
                                                ? Standing.decode(told.get())
                                                : Standing.OF_OLDER_RELEASE);
                            } catch (IOException e) {
                                throw new CompletionException(e);
                            }
                        })
                .orTimeout(settings.callTimeoutMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> Optional.empty());
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(
            StartLeaderElectionRequestProto request) throws IOException {
        return call(
                PeerFrame.START_ELECTION,
                request.getServerRequest(),
                request,
                StartLeaderElectionReplyProto.parser());
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
        throw new UnsupportedOperationException("appenders send by themselves");
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
        throw new UnsupportedOperationException("appenders send by themselves");
    }

    private <M> M call(
            byte kind, RaftRpcRequestProto header, MessageLite request, Parser<M> replyParser)
            throws IOException {
        return PeerFrame.decode(replyParser, await(header, link -> link.call(kind, request)));
    }

    private <T> T await(RaftRpcRequestProto header, Function<PeerLink, CompletableFuture<T>> call)
            throws IOException {
        String peer = header.getReplyId().toStringUtf8();
        PeerLink link = links.get(UUID.fromString(peer));
        if (link == null) {
            throw new IOException("peer " + peer + " is not known");
        }
        try {
            return call.apply(link).get(settings.callTimeoutMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            InterruptedIOException interrupted = new InterruptedIOException("interrupted");
            interrupted.initCause(e);
            throw interrupted;
        } catch (TimeoutException e) {
            throw new IOException("peer " + peer + " did not answer in time", e);
        } catch (ExecutionException e) {
            throw new IOException(e.getCause().getMessage(), e.getCause());
        }
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        server.close();
        names.close();
        askingLoop.submit(this::closeLinks).awaitUninterruptibly();
        loops.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
                .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
        server.awaitEnd(CLOSE_SECONDS);
    }
}
