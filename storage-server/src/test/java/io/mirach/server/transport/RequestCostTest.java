package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.BlockRange;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Frame;
import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests that wait at a node with 4 MiB for them, of which one peer gets half. */
class RequestCostTest {
    private static final int MIB = 1 << 20;

    private final List<ByteBuf> waiting = new ArrayList<>();
    private final EmbeddedChannel node = new EmbeddedChannel();
    private final EmbeddedChannel client = new EmbeddedChannel(new FrameDecoder());

    @BeforeEach
    void connect() {
        NativeServerConfig config = NativeServerConfig.at(NodeAddress.parse("127.0.0.1:0"));
        RequestHandler hold =
                (caller, body) -> {
                    waiting.add(body);
                    return new CompletableFuture<>();
                };
        Hello hello =
                new Hello(
                        Frame.PROTOCOL_VERSION,
                        Optional.empty(),
                        "test",
                        Optional.empty(),
                        Optional.empty());
        RequestRoutes routes =
                new RequestRoutes(
                        Map.of(Opcode.WRITE, hold, Opcode.ZERO, hold, Opcode.BLOCK_STATUS, hold),
                        () -> hello,
                        Authenticator.open(),
                        new CallerLimits(config));
        FrameDecoder frames = new FrameDecoder();
        node.pipeline()
                .addLast(
                        frames,
                        new ServerConnection(
                                node, frames, config, routes, new RequestMemory(() -> 4L * MIB)));
        send(Opcode.HELLO, JsonBody.encode(hello, node.alloc()));
        assertThat(replies()).containsExactly(ErrorCode.OK.number());
    }

    @AfterEach
    void close() {
        waiting.forEach(ByteBuf::release);
        node.finishAndReleaseAll();
    }

    @Test
    void smallWritesDoNotKeepManyLargeReceiveBuffers() {
        List<ByteBuf> received = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            received.add(header(Opcode.WRITE, 4).capacity(MIB / 2).writeInt(i));
            node.writeInbound(received.get(i));
            assertThat(waiting.get(i).readInt()).isEqualTo(i);
        }

        assertThat(received).filteredOn(buffer -> buffer.refCnt() > 0).hasSize(1);
    }

    @Test
    void discardsAreNotFree() {
        for (int i = 0; i < 1025; i++) {
            send(Opcode.ZERO, Unpooled.copyInt(i));
        }

        assertThat(replies()).containsExactly(ErrorCode.BACK_PRESSURED.number());
    }

    @Test
    void blockStatusIsChargedItsLongestReply() {
        BlockStatusRequest request =
                new BlockStatusRequest(
                        new PlacementGroupId(1),
                        new VolumeId(1),
                        Optional.empty(),
                        new LayerId(1),
                        new BlockRange(0, 1 << 20),
                        1 << 16,
                        Optional.empty(),
                        OptionalLong.empty());
        send(Opcode.BLOCK_STATUS, BlockStatusRequestCodec.encode(request, node.alloc()));
        send(Opcode.BLOCK_STATUS, BlockStatusRequestCodec.encode(request, node.alloc()));

        assertThat(replies()).containsExactly(ErrorCode.BACK_PRESSURED.number());
    }

    @Test
    void aSkippedWriteIsToBeRetriedOnTheSameConnection() {
        node.writeInbound(header(Opcode.WRITE, MIB).writeZero(100));
        node.advanceTimeBy(1, TimeUnit.MINUTES);
        node.runScheduledPendingTasks();
        node.writeInbound(
                Unpooled.buffer()
                        .writeZero(MIB - 100)
                        .writeBytes(header(Opcode.WRITE, 4).writeInt(7)));

        assertThat(replies()).containsExactly(ErrorCode.BACK_PRESSURED.number());
        assertThat(waiting).map(ByteBuf::readInt).containsExactly(7);
    }

    private void send(Opcode opcode, ByteBuf body) {
        node.writeInbound(header(opcode, body.readableBytes()).writeBytes(body));
        body.release();
    }

    private static ByteBuf header(Opcode opcode, int bodyBytes) {
        return Unpooled.buffer()
                .writeInt(12 + bodyBytes)
                .writeByte(Frame.PROTOCOL_VERSION)
                .writeByte(0)
                .writeShort(opcode.number())
                .writeLong(1);
    }

    private List<Integer> replies() {
        node.runPendingTasks();
        while (!node.outboundMessages().isEmpty()) {
            client.writeInbound(node.<Object>readOutbound());
        }
        List<Integer> errors = new ArrayList<>();
        for (Frame reply = client.readInbound(); reply != null; reply = client.readInbound()) {
            errors.add(reply.error());
            reply.body().release();
        }
        return errors;
    }
}
