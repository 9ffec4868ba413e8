package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.LogSpace;
import io.mirach.raft.LoopbackPorts;
import io.mirach.raft.PeerConnections;
import io.mirach.raft.RaftMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two hosts' connections, and strangers. Votes stand for all requests. */
@Tag("slow")
class PeerRpcTest {
    private static final int MAX_BYTES = 1 << 20;

    @TempDir Path directory;

    private final List<PeerRpc> open = new ArrayList<>();
    private final AtomicInteger looksAsCandidate = new AtomicInteger(Integer.MAX_VALUE);
    private final AtomicInteger votes = new AtomicInteger();
    private final AtomicInteger contradictions = new AtomicInteger();
    private final Map<UUID, TermHistory> histories = new ConcurrentHashMap<>();
    private final UUID group = UUID.randomUUID();
    private final UUID asker = UUID.randomUUID();
    private final UUID answerer = UUID.randomUUID();
    private volatile Supplier<RequestVoteReplyProto> answer =
            RequestVoteReplyProto.newBuilder().setTerm(7)::build;

    @AfterEach
    void close() {
        open.forEach(PeerRpc::close);
    }

    private PeerRpc rpc(UUID id, int port) throws IOException {
        RaftServer server =
                (RaftServer)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {RaftServer.class},
                                (proxy, method, arguments) -> {
                                    votes.incrementAndGet();
                                    return answer.get();
                                });
        PeerRpc rpc =
                new PeerRpc(
                        new PeerTransport(),
                        server,
                        new PeerSettings(
                                id,
                                new InetSocketAddress("127.0.0.1", port),
                                MAX_BYTES,
                                5000,
                                5000,
                                new VoteGuard(
                                        directory,
                                        (what, cause) -> {},
                                        new VoteGuard.Replicas() {
                                            @Override
                                            public boolean isCandidate(UUID groupId) {
                                                return looksAsCandidate.getAndDecrement() > 0;
                                            }

                                            @Override
                                            public boolean mayVote(UUID groupId) {
                                                return true;
                                            }

                                            @Override
                                            public Optional<RequestVoteReplyProto> voteAmidChange(
                                                    UUID groupId, RequestVoteRequestProto request)
                                                    throws IOException {
                                                return Optional.empty();
                                            }

                                            @Override
                                            public void excluded(UUID groupId) {}

                                            @Override
                                            public void led(UUID groupId) {}

                                            @Override
                                            public void asks(UUID groupId) {}
                                        }),
                                new HistoryOf(id),
                                PeerConnections.PLAIN,
                                RaftMemory.OF_PROCESS,
                                LogSpace.UNLIMITED));
        open.add(rpc);
        rpc.start();
        return rpc;
    }

    private final class HistoryOf implements TermHistory.Source {
        private final UUID host;

        HistoryOf(UUID host) {
            this.host = host;
        }

        @Override
        public TermHistory of(UUID group) {
            return histories.getOrDefault(host, new TermHistory(0, false, -1, List.of()));
        }

        @Override
        public void compared(UUID group, UUID voter, TermHistory voters, boolean contradicts) {
            if (contradicts) {
                contradictions.incrementAndGet();
            }
        }
    }

    private RequestVoteRequestProto vote(UUID to) {
        return RequestVoteRequestProto.newBuilder()
                .setServerRequest(
                        RaftRpcRequestProto.newBuilder()
                                .setRequestorId(ByteString.copyFromUtf8(asker.toString()))
                                .setReplyId(ByteString.copyFromUtf8(to.toString()))
                                .setRaftGroupId(
                                        ProtoUtils.toRaftGroupIdProtoBuilder(
                                                RaftGroupId.valueOf(group))))
                .setPreVote(true)
                .build();
    }

    private static void knows(PeerRpc rpc, UUID peer, int port) {
        rpc.addRaftPeers(
                List.of(
                        RaftPeer.newBuilder()
                                .setId(peer.toString())
                                .setAddress("127.0.0.1:" + port)
                                .build()));
    }

    @Test
    void requestIsAnsweredAlsoAfterThePeerWasAway() throws IOException {
        int port = LoopbackPorts.findFree(1);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        knows(asking, answerer, port);
        assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no connection");
        PeerRpc first = rpc(answerer, port);
        assertThat(asking.requestVote(vote(answerer)).getTerm()).isEqualTo(7);
        first.close();
        rpc(answerer, port);
        await().ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> asking.requestVote(vote(answerer)).getTerm() == 7);
    }

    @Test
    void lateRequestOfTheWinnerIsNotContradictedByWhatItHasWrittenSince() throws IOException {
        int port = LoopbackPorts.findFree(1);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        rpc(answerer, port);
        knows(asking, answerer, port);
        histories.put(
                asker, new TermHistory(1, true, 0, List.of(new TermHistory.Span(1, 0, 1, 7))));
        histories.put(
                answerer, new TermHistory(1, false, 2, List.of(new TermHistory.Span(1, 0, 2, 7))));

        assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                .isInstanceOf(IOException.class);

        assertThat(contradictions).hasValue(0);
    }

    @Test
    void aFormerCandidateStopsWaitingForASilentPeer() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
            knows(asking, answerer, silent.getLocalPort());
            looksAsCandidate.set(1);

            assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                    .hasMessageEndingWith("is over");
        }
    }

    @Test
    void peerMovesToAnotherAddress() throws IOException {
        int oldPort = LoopbackPorts.findFree(1);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        knows(asking, answerer, oldPort);
        int newPort = LoopbackPorts.findFree(1);
        rpc(answerer, newPort);
        knows(asking, answerer, newPort);
        assertThat(asking.requestVote(vote(answerer)).getTerm()).isEqualTo(7);
    }

    @Test
    void hostUnderTheAddressOfAnotherIsNotTakenForIt() throws IOException {
        int port = LoopbackPorts.findFree(1);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        rpc(UUID.randomUUID(), port);
        knows(asking, answerer, port);
        assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                .isInstanceOf(IOException.class);
        assertThat(votes).hasValue(0);
    }

    @Test
    void failureOfThePeerIsItsAnswer() throws IOException {
        int port = LoopbackPorts.findFree(1);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        rpc(answerer, port);
        knows(asking, answerer, port);
        answer =
                () -> {
                    throw new IllegalStateException("not now");
                };
        assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("not now");
        answer = RequestVoteReplyProto::getDefaultInstance;
        assertThat(asking.requestVote(vote(answerer))).isNotNull();
    }

    @Test
    void peerThatAcceptsAndSaysNothingIsGivenUp() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
            knows(asking, answerer, mute.getLocalPort());
            assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("no connection");
        }
    }

    @Test
    void theTimeLimitOfAnEarlierGreetingEndsNoLaterConnection() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
            PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
            knows(asking, answerer, mute.getLocalPort());
            RequestVoteRequestProto vote = vote(answerer);
            Callable<Void> endTheFirst =
                    () -> {
                        mute.accept().close();
                        return null;
                    };
            asking.answeringLoop().schedule(endTheFirst, 1500, TimeUnit.MILLISECONDS);
            assertThatThrownBy(() -> asking.requestVote(vote)).isInstanceOf(IOException.class);

            long begunNanos = System.nanoTime();
            assertThatThrownBy(() -> asking.requestVote(vote)).isInstanceOf(IOException.class);

            assertThat(Duration.ofNanos(System.nanoTime() - begunNanos))
                    .isGreaterThanOrEqualTo(Duration.ofSeconds(3));
        }
    }

    @Test
    void peerThatGreetsAndThenAnswersNothingIsGivenUp() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CountDownLatch done = new CountDownLatch(1);
            Thread frozen =
                    new Thread(
                            () -> {
                                try (Socket socket = server.accept()) {
                                    new DataInputStream(socket.getInputStream())
                                            .readFully(new byte[13 + PeerFrame.HELLO_BYTES]);
                                    DataOutputStream out =
                                            new DataOutputStream(socket.getOutputStream());
                                    out.writeInt(10);
                                    out.writeByte(PeerFrame.WELCOME);
                                    out.writeLong(PeerFrame.VERSION);
                                    out.writeByte(PeerFrame.EXCHANGE);
                                    done.await();
                                } catch (IOException | InterruptedException e) {
                                    throw new IllegalStateException(e);
                                }
                            });
            frozen.start();
            PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
            knows(asking, answerer, server.getLocalPort());
            assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("answers nothing");
            done.countDown();
        }
    }

    @Test
    void noVoteIsWonOverAPathThatLosesLargePackets() throws Exception {
        int port = LoopbackPorts.findFree(1);
        rpc(answerer, port);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        try (ServerSocket path = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            new Thread(() -> passSmallFrames(path, port)).start();
            knows(asking, answerer, path.getLocalPort());

            assertThatThrownBy(() -> asking.requestVote(vote(answerer)))
                    .hasMessageContaining("large packets are lost");
            assertThat(votes).hasValue(0);
        }
    }

    /** As with TCP, nothing passes behind a frame that is lost. */
    private static void passSmallFrames(ServerSocket path, int port) {
        try (Socket from = path.accept();
                Socket to = new Socket(InetAddress.getLoopbackAddress(), port)) {
            boolean passes = true;
            while (passes) {
                passes = passIfSmall(from, to) && passIfSmall(to, from);
            }
            from.getInputStream().readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean passIfSmall(Socket from, Socket to) throws IOException {
        DataInputStream in = new DataInputStream(from.getInputStream());
        byte[] frame = in.readNBytes(in.readInt());
        if (frame.length > 8000) {
            return false;
        }
        DataOutputStream out = new DataOutputStream(to.getOutputStream());
        out.writeInt(frame.length);
        out.write(frame);
        return true;
    }

    /** Sends bytes to a host; returns whether it closed the connection by itself. */
    private static boolean refuses(int port, byte[] bytes) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(5000);
            socket.getOutputStream().write(bytes);
            return socket.getInputStream().readAllBytes().length < 200;
        }
    }

    @Test
    void requestsOfANewerReleaseAreRefusedOnAConnectionThatStays() throws IOException {
        int port = LoopbackPorts.findFree(1);
        rpc(answerer, port);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            send(socket, PeerFrame.hello(ByteBufAllocator.DEFAULT, asker, answerer));
            assertThat(in.readNBytes(in.readInt())).startsWith(PeerFrame.WELCOME);
            for (long call = 1; call <= 2; call++) {
                send(socket, PeerFrame.text(ByteBufAllocator.DEFAULT, (byte) 0x1f, call, ""));
                byte[] reply = in.readNBytes(in.readInt());
                assertThat(reply).startsWith(PeerFrame.FAILED);
                assertThat(PeerFrame.text(reply)).contains("UNSUPPORTED");
            }
        }
    }

    private static void send(Socket socket, ByteBuf frame) throws IOException {
        try {
            frame.readBytes(socket.getOutputStream(), frame.readableBytes());
        } finally {
            frame.release();
        }
    }

    @Test
    void strangersAreRefusedAndTheHostGoesOn() throws IOException {
        int port = LoopbackPorts.findFree(1);
        PeerRpc asking = rpc(asker, LoopbackPorts.findFree(1));
        rpc(answerer, port);
        assertThat(refuses(port, "GET / HTTP/1.1\r\n\r\n".getBytes())).isTrue();
        assertThat(refuses(port, new byte[64])).isTrue();
        // A request before the greeting.
        assertThat(refuses(port, new byte[] {0, 0, 0, 9, 0x11, 0, 0, 0, 0, 0, 0, 0, 1})).isTrue();
        knows(asking, answerer, port);
        assertThat(asking.requestVote(vote(answerer)).getTerm()).isEqualTo(7);
        assertThat(votes).hasValue(1);
    }
}
