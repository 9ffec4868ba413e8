package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.data.PermitCodec;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.protocol.data.WriteReplyCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a client reads by position. All blocks here lie in the group that node 0 leads. */
@Tag("slow")
class ClientPermitsTest extends ClientOnFakeCluster {
    private static final long FLOOR = 10;
    private static final long WRITTEN = 20;
    private static final long STRICT = -1;

    // The index that each read has named.
    private final List<Long> reads = new CopyOnWriteArrayList<>();
    private final List<Opcode> heard = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> writeAnswer = new CompletableFuture<>();
    private final CompletableFuture<Void> readAnswer = new CompletableFuture<>();
    private volatile boolean holdsReadsByPosition;
    private volatile boolean gives = true;

    @BeforeEach
    void getPermit() {
        cluster.fault = this::answer;
        await().until(() -> indexOfRead(0) == FLOOR);
    }

    private CompletableFuture<ByteBuf> answer(
            int node, Opcode opcode, ByteBuf body, RequestHandler real) {
        long index =
                opcode == Opcode.READ
                        ? ReadRequestCodec.decode(body.retainedSlice())
                                .position()
                                .map(ReadPosition::index)
                                .orElse(STRICT)
                        : STRICT;
        CompletableFuture<ByteBuf> reply = real.handle(Caller.anyone(""), body);
        CompletableFuture<Void> turn =
                index != STRICT && holdsReadsByPosition
                        ? readAnswer
                        : CompletableFuture.completedFuture(null);
        if (opcode == Opcode.READ) {
            reads.add(index);
        } else if (opcode == Opcode.GET_PERMIT && gives) {
            reply =
                    CompletableFuture.completedFuture(
                            PermitCodec.encode(
                                    new Permit(
                                            new UUID(0xa, 0),
                                            FLOOR,
                                            FakeCluster.dataDir(node),
                                            List.of())));
        } else if (opcode == Opcode.WRITE) {
            reply =
                    reply.thenApply(
                            done -> WriteReplyCodec.encode(WRITTEN, ByteBufAllocator.DEFAULT));
            turn = writeAnswer;
        }
        heard.add(opcode);
        return reply.thenCombine(turn, (answer, released) -> answer);
    }

    private long indexOfRead(long offsetBytes) {
        volume.read(offsetBytes, 4096).join().release();
        return reads.get(reads.size() - 1);
    }

    @Test
    void aReadIsStrictBesideAWriteAndNamesItsIndexAfterwards() {

        CompletableFuture<Void> write = volume.write(0, Unpooled.wrappedBuffer(new byte[512]));
        assertThat(indexOfRead(4096)).isEqualTo(STRICT);
        await().until(() -> indexOfRead(64 << 10) == FLOOR);
        writeAnswer.complete(null);
        write.join();
        await().until(() -> indexOfRead(4096) != STRICT);
        assertThat(reads).endsWith(WRITTEN);
    }

    @Test
    void anAnswerThatAWriteHasOvertakenIsAskedForAgain() {

        holdsReadsByPosition = true;
        CompletableFuture<ByteBuf> read;
        // On a busy machine the permit may have expired.
        do {
            reads.clear();
            read = volume.read(0, 1);
            await().until(() -> !reads.isEmpty());
            if (reads.get(0) == STRICT) {
                read.join().release();
            }
        } while (reads.get(0) == STRICT);
        CompletableFuture<Void> write = volume.write(0, Unpooled.wrappedBuffer(new byte[] {7}));
        await().until(() -> heard.contains(Opcode.WRITE));

        readAnswer.complete(null);
        ByteBuf data = read.join();
        assertThat(data.readByte()).isEqualTo((byte) 7);
        data.release();
        assertThat(reads).endsWith(FLOOR, STRICT);
        writeAnswer.complete(null);
        write.join();
    }

    @Test
    void aPermitEndsUnlessItIsRenewed() {
        gives = false;
        await().until(() -> indexOfRead(0) == STRICT);
    }

    @Test
    void aDetachReturnsIt() {
        volume.detach().join();
        await().until(() -> heard.contains(Opcode.RETURN_PERMIT));
    }
}
