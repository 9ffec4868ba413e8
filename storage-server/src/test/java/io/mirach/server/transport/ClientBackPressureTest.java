package io.mirach.server.transport;

import static io.mirach.server.transport.ClientDataPathTest.bytesOf;
import static io.mirach.server.transport.ClientDataPathTest.random;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.WriteRequestCodec;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A real client whose writes to one group are queued behind one that the leader has refused. */
class ClientBackPressureTest extends ClientOnFakeCluster {
    private static final PlacementGroupId GROUP = new PlacementGroupId(1);
    // With more, the volume would count as busier, and use another queue too.
    private static final int WRITES = 16;

    private record Attempt(long offsetBytes, CompletableFuture<ByteBuf> reply) {
        void refuse(ErrorCode code) {
            reply.completeExceptionally(new MirachException(code, "made to fail"));
        }
    }

    private final BlockingQueue<Attempt> attempts = new LinkedBlockingQueue<>();
    private final List<CompletableFuture<Void>> writes = new ArrayList<>();
    private Attempt oldest;

    @BeforeEach
    void queueWrites() throws InterruptedException {
        int leader = cluster.leaders.get(GROUP);
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode != Opcode.WRITE || node != leader) {
                        return real.handle(Caller.anyone(""), body);
                    }
                    WriteRequest request = WriteRequestCodec.decode(body);
                    request.data().release();
                    Attempt attempt = new Attempt(request.offsetBytes(), new CompletableFuture<>());
                    attempts.add(attempt);
                    return attempt.reply();
                };
        writes.add(volume.write(0, random(new Random(0), 4096)));
        attempts.take().refuse(ErrorCode.BACK_PRESSURED);
        oldest = attempts.take();
        for (int i = 1; i < WRITES; i++) {
            writes.add(volume.write(i * 4096L, random(new Random(i), 4096)));
        }
    }

    @Test
    void onlyTheOldestWriteIsRetriedWhileReadsAndDiscardsGoOn() throws Exception {
        for (int round = 0; round < 3; round++) {
            oldest.refuse(ErrorCode.BACK_PRESSURED);
            oldest = attempts.take();
            assertThat(oldest.offsetBytes()).isZero();
        }
        assertThat(bytesOf(volume.read(0, 4096))).containsOnly(0);
        join(List.of(volume.discard(WRITES * 4096L, 4096)));
        assertThat(attempts).isEmpty();

        cluster.fault = FakeCluster.NONE;
        oldest.refuse(ErrorCode.BACK_PRESSURED);
        join(writes);
        assertThat(cluster.blocks.effects()).isEqualTo(WRITES + 1);
    }

    @Test
    void noQueuedWriteIsSentToTheLeaderThatWasJustLost() throws Exception {
        cluster.leaders.compute(GROUP, (group, node) -> (node + 1) % FakeCluster.NODES);
        oldest.refuse(ErrorCode.TIMEOUT);

        await().until(() -> !attempts.isEmpty() || cluster.blocks.effects() == WRITES);
        assertThat(attempts).isEmpty();
        join(writes);
    }
}
