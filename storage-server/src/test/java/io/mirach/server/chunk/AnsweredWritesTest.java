package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.filled;
import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.failure;
import static io.mirach.server.chunk.ServedVolume.readRequest;
import static io.mirach.server.chunk.ServedVolume.statusRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.WriteIdentity;
import io.netty.buffer.ByteBufUtil;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes that are committed and acknowledged, but not applied. */
class AnsweredWritesTest {
    private ServedVolume served;
    private DirectLog log;

    @BeforeEach
    void writeOnceAndHold(@TempDir Path dir) {
        served =
                new ServedVolume(
                        dir, () -> 0, head -> CompletableFuture.completedFuture(Optional.empty()));
        log = served.log;
        await(write(Commands.identity(0, 10, 10, HEAD), 0, 4096));
        log.hold();
    }

    @AfterEach
    void close() {
        log.release();
        served.close();
    }

    private CompletableFuture<Void> write(WriteIdentity identity, long offsetBytes, int bytes) {
        byte[] data = filled(bytes, (int) identity.sequence());
        return served.service.write(Commands.writeRequest(identity, offsetBytes, data, false));
    }

    private CompletableFuture<Void> write(long sequence, long offsetBytes, int bytes) {
        return write(Commands.identity(offsetBytes, sequence, 10, HEAD), offsetBytes, bytes);
    }

    private static byte[] bytes(CompletableFuture<ReadReply> read) {
        ReadReply reply = await(read);
        try {
            return ByteBufUtil.getBytes(reply.data());
        } finally {
            reply.data().release();
        }
    }

    @Test
    void onlyReadsOfTheirBlocksWait() {
        CompletableFuture<Void> write = write(11, 4096, 8192);
        write(12, 5 * 4096, 4096);
        assertThat(log.answerEarly()).isTrue();
        assertThat(write).isCompleted();
        assertThat(bytes(served.service.read(readRequest(0, 1)))).isEqualTo(filled(4096, 10));
        assertThat(bytes(served.service.read(readRequest(3, 2)))).isEmpty();
        assertThat(log.awaited).isEmpty();

        CompletableFuture<ReadReply> end = served.service.read(readRequest(2, 2));
        CompletableFuture<BlockStatusReply> status =
                served.service.blockStatus(statusRequest(0, 16, 10));
        long applied = log.applied().index();
        assertThat(log.awaited).containsExactly(applied + 1, applied + 2);
        log.release();
        assertThat(bytes(end)).isEqualTo(filled(4096, 11));
        assertThat(await(status).allocated()).hasSize(2);
        assertThat(served.replica.machine.awaitedBy(0, Long.MAX_VALUE)).isEqualTo(-1);
    }

    @Test
    void aDuplicateIsAcknowledgedAndChangesNothing() {
        write(11, 0, 4096);
        write(10, 0, 4096);
        assertThat(log.answerEarly()).isTrue();
        log.release();
        assertThat(bytes(served.service.read(readRequest(0, 1)))).isEqualTo(filled(4096, 11));
    }

    @Test
    void aWriteBelowItsWindowIsNotAcknowledged() {
        assertRefused(write(Commands.identity(0, 9, 9, HEAD), 0, 4096), ErrorCode.STALE_SEQUENCE);
    }

    @Test
    void neitherIsOneThatAnAcknowledgedWriteHasLeftBehind() {
        write(Commands.identity(0, 20, 20, HEAD), 0, 4096);
        assertRefused(write(19, 0, 4096), ErrorCode.STALE_SEQUENCE);
    }

    @Test
    void aWriteBehindAFenceIsNotAcknowledged() {
        served.service.order(ServedVolume.admit(2, new Epoch(EPOCH.value() + 1)));
        assertRefused(write(11, 0, 4096), ErrorCode.FENCED);
    }

    @Test
    void neitherIsOneAfterAFence() {
        served.service.order(ServedVolume.admit(2, new Epoch(EPOCH.value() + 1)));
        log.release();
        log.hold();
        assertRefused(write(11, 0, 4096), ErrorCode.FENCED);
    }

    @Test
    void aWriteToASealedHeadIsNotAcknowledged() {
        log.propose(Commands.seal(HEAD, new LayerId(200), HEAD.value()));
        log.release();
        log.hold();
        assertRefused(write(11, 0, 4096), ErrorCode.STALE_LAYER);
    }

    private void assertRefused(CompletableFuture<Void> write, ErrorCode code) {
        log.answerEarly();
        assertThat(write).isNotDone();
        log.release();
        assertThat(failure(write)).isEqualTo(code);
    }

    @Test
    void aPartOfABlockIsAcknowledgedWhenItIsApplied() {
        write(11, 512, 512);
        assertThat(log.answerEarly()).isFalse();
    }

    @Test
    void aStalledStoreStopsTheAcknowledgements() {
        for (int i = 0; i < AnsweredWrites.MAX_BLOCKS; i++) {
            write(11 + i, 0, 4096);
        }
        assertThat(log.answerEarly()).isTrue();
        write(100, 0, 4096);
        assertThat(log.answerEarly()).isFalse();
    }
}
