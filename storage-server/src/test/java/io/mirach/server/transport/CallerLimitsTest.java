package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.protocol.Frame;
import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.Shares;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CallerLimitsTest {
    private static final int MIB = 1 << 20;

    private final CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
    private final CallerLimits limits =
            new CallerLimits(NativeServerConfig.at(NodeAddress.parse("127.0.0.1:0")));
    private final RequestHandler handler =
            (caller, body) -> {
                body.release();
                return reply;
            };

    private CompletableFuture<ByteBuf> ask(String project, int unpackedBytes) {
        ByteBuf body = JsonBody.encode("x".repeat(unpackedBytes - 2), ByteBufAllocator.DEFAULT);
        try {
            Caller caller = new Caller(Role.PROJECT_USER, "ann", List.of(project), "d", "");
            return limits.handle(Opcode.GET_MAP, handler, caller, Shares.Party.of(caller), body);
        } finally {
            assertThat(body.refCnt()).isZero();
        }
    }

    @Test
    void messagesCountAsUnpackedUntilTheyAreAnswered() {
        assertThatThrownBy(() -> ask("shop", 2 * MIB + 1)).hasMessageContaining("when unpacked");
        for (int i = 0; i < 3; i++) {
            assertThat(ask("shop", 2 * MIB)).isNotDone();
        }
        assertThatThrownBy(() -> ask("shop", 10)).hasMessageContaining("project shop has used up");
        assertThat(ask("bank", MIB)).isNotDone();
        reply.complete(Unpooled.EMPTY_BUFFER);
        assertThat(ask("shop", 2 * MIB)).isCompleted();
    }

    @Test
    void framesThatAreOnlyBegunCountForTheirCaller() {
        Shares memory = new Shares("memory", 3 * MIB, 0);
        EmbeddedChannel first = begin(memory, "a");
        assertThat(arrivingBytes(first)).isEqualTo(MIB);
        assertThat(arrivingBytes(begin(memory, "a"))).isZero();
        EmbeddedChannel other = begin(memory, "b");
        assertThat(arrivingBytes(other)).isEqualTo(MIB);

        first.writeInbound(Unpooled.wrappedBuffer(new byte[MIB]));
        first.<Frame>readInbound().body().release();
        other.close();
        assertThat(memory.tryTake(Shares.Party.at("a"), 3 * MIB / 2)).isPresent();
    }

    @Test
    void aFrameThatStallsGivesItsMemoryBack() {
        Shares memory = new Shares("memory", 3 * MIB, 0);
        EmbeddedChannel stalled = begin(memory, "a");

        stalled.advanceTimeBy(15, TimeUnit.SECONDS);
        stalled.runScheduledPendingTasks();

        assertThat(arrivingBytes(stalled)).isZero();
        assertThat(memory.tryTake(Shares.Party.at("a"), 3 * MIB / 2)).isPresent();
    }

    private static int arrivingBytes(EmbeddedChannel channel) {
        return channel.pipeline().get(FrameDecoder.class).arrivingBytes();
    }

    private static EmbeddedChannel begin(Shares memory, String caller) {
        FrameDecoder frames = new FrameDecoder();
        EmbeddedChannel channel =
                new EmbeddedChannel(
                        frames,
                        new ArrivingFrames(
                                frames,
                                memory,
                                Shares.Party.at(caller),
                                opcode -> true,
                                Duration.ofSeconds(15)));
        channel.writeInbound(
                Unpooled.buffer()
                        .writeInt(12 + MIB)
                        .writeByte(Frame.PROTOCOL_VERSION)
                        .writeByte(0)
                        .writeShort(Opcode.WRITE.number())
                        .writeLong(1));
        return channel;
    }

    @Test
    void twoClientsLeaveMemoryForTheBlocksOfAThird() {
        RequestMemory memory = new RequestMemory(() -> 64);
        for (int gets : List.of(32, 16, 8)) {
            RequestMemory.Account account = memory.newAccount();
            account.join(Shares.Party.at("host-" + gets), true);
            account.add(gets + 1L);
            assertThat(account.admits(1)).isFalse();
            account.add(-1);
            assertThat(account.admits(1)).isTrue();
        }
    }
}
