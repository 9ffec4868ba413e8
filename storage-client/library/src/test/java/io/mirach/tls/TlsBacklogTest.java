package io.mirach.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NeverSent;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Frame;
import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Writes that wait unencrypted because their node does not read. */
@Timeout(30)
class TlsBacklogTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    // More MiB than the sockets' buffers take.
    private static final int FILLERS = 32;

    private final MirachException left = new MirachException(ErrorCode.NOT_ATTACHED, "left");
    private final EventLoops loops = EventLoops.start("backlog", 1);
    private final List<Integer> arrived = new CopyOnWriteArrayList<>();
    private final List<CompletableFuture<ByteBuf>> fillers = new ArrayList<>();
    private volatile Optional<MirachException> abandoned = Optional.empty();
    private volatile Channel node;
    private NodeConnections connections;
    private String address;

    private final class Node extends SimpleChannelInboundHandler<Frame> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, Frame frame) {
            ByteBuf reply = frame.body();
            if (frame.opcode() == Opcode.WRITE.number()) {
                arrived.add(reply.readInt());
                reply.release();
                reply = Unpooled.EMPTY_BUFFER;
            }
            Frame.writeReply(
                    ctx, ctx.alloc(), frame.opcode(), frame.requestId(), ErrorCode.OK, reply);
            ctx.flush();
        }
    }

    @BeforeEach
    void fillTheConnection(@TempDir Path folder) throws Exception {
        Keyring keyring = Keyring.open(folder).selfSigned();
        ChannelTls tls = new ChannelTls(keyring, PeerCheck.ofKeys(key -> true), true);
        Channel listener =
                new ServerBootstrap()
                        .group(loops.group())
                        .channel(loops.serverSocketChannel())
                        .childOption(ChannelOption.SO_RCVBUF, 256 << 10)
                        .childHandler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel accepted) {
                                        node = accepted;
                                        accepted.pipeline()
                                                .addLast(
                                                        tls.newHandler(accepted),
                                                        new FrameDecoder(),
                                                        new Node());
                                    }
                                })
                        .bind("127.0.0.1", 0)
                        .sync()
                        .channel();
        address = "127.0.0.1:" + ((InetSocketAddress) listener.localAddress()).getPort();
        String key = Sha256.ofKey(keyring.chain().get(0).getPublicKey());
        Credentials credentials =
                Credentials.ofCode(new JoinCode("user", "", Map.of(address, key)));
        connections =
                new NodeConnections(
                        loops,
                        new TransportConfig(LONG, LONG, LONG, 100, 64 << 20, credentials),
                        "test",
                        Optional::empty);
        connections.request(address, Opcode.PING, Unpooled.EMPTY_BUFFER, LONG).get().release();
        loops.next().submit(() -> node.config().setAutoRead(false)).get();
        for (int i = 0; i < FILLERS; i++) {
            fillers.add(connections.request(address, Opcode.WRITE, body(i), LONG));
        }
    }

    @AfterEach
    void stop() {
        connections.close();
        loops.close();
        fillers.forEach(filler -> filler.thenAccept(ByteBuf::release));
    }

    private static ByteBuf body(int number) {
        return Unpooled.wrappedBuffer(new byte[1 << 20]).setInt(0, number);
    }

    private CompletableFuture<ByteBuf> write(ByteBuf body, Duration timeout) {
        return connections.request(address, Opcode.WRITE, body, timeout, () -> abandoned);
    }

    private static MirachException failureOf(CompletableFuture<ByteBuf> call) throws Exception {
        return (MirachException) call.handle((reply, failure) -> failure).get();
    }

    private void assertOnlyTheOthersArriveInOrder() throws Exception {
        node.config().setAutoRead(true);
        connections.request(address, Opcode.WRITE, body(FILLERS), LONG).get().release();
        assertThat(arrived).hasSize(FILLERS + 1).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void anAbandonedWriteEndsWhileTheNodeStalls() throws Exception {
        ByteBuf body = body(-1);
        CompletableFuture<ByteBuf> write = write(body, Duration.ofSeconds(5));
        abandoned = Optional.of(left);
        assertThat(failureOf(write)).isSameAs(left);
        assertThat(body.refCnt()).isZero();
        assertOnlyTheOthersArriveInOrder();
    }

    @Test
    void anAbandonedWriteIsNotSentWhenTheNodeReadsAgain() throws Exception {
        CompletableFuture<ByteBuf> write = write(body(-1), LONG);
        abandoned = Optional.of(left);
        assertOnlyTheOthersArriveInOrder();
        assertThat(failureOf(write)).isSameAs(left);
    }

    @Test
    void aTimeoutInTheBacklogIsKnownToHaveNoEffect() throws Exception {
        MirachException failure = failureOf(write(body(-1), Duration.ofMillis(1)));
        assertThat(failure.code()).isEqualTo(ErrorCode.TIMEOUT);
        assertThat(NeverSent.caused(failure)).isTrue();
        assertOnlyTheOthersArriveInOrder();
    }

    @Test
    void aLostConnectionLeavesOnlyWhatWasWrittenUnknown() throws Exception {
        // It passes the backlog.
        CompletableFuture<ByteBuf> zero =
                connections.request(address, Opcode.ZERO, body(-1), Duration.ofMillis(1));
        assertThat(NeverSent.caused(failureOf(zero))).isFalse();
        node.close();
        assertThat(NeverSent.caused(failureOf(fillers.get(0)))).isFalse();
        assertThat(NeverSent.caused(failureOf(fillers.get(FILLERS - 1)))).isTrue();
    }
}
