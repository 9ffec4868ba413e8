package io.mirach.server.chunk;

import static io.mirach.server.TestRecords.sealingOf;
import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.filled;
import static io.mirach.server.chunk.ServedVolume.CONFIG;
import static io.mirach.server.chunk.ServedVolume.admit;
import static io.mirach.server.chunk.ServedVolume.anyWrite;
import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.failure;
import static io.mirach.server.chunk.ServedVolume.readRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Sealing;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.ZeroRequest;
import io.mirach.server.chunk.service.ChunkService;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests name the head that they are for, or a snapshot. */
@Timeout(60)
class LayerRequestsTest {
    @TempDir Path dir;
    private ServedVolume served;
    private DirectLog log;
    private ChunkService service;
    private Function<LayerId, CompletableFuture<Optional<Sealing>>> newHeads =
            head -> CompletableFuture.completedFuture(Optional.empty());

    @BeforeEach
    void open() {
        served = new ServedVolume(dir, System::nanoTime, head -> newHeads.apply(head));
        log = served.log;
        service = served.service;
    }

    @AfterEach
    void close() {
        served.close();
    }

    private static ReadRequest snapshotRead(LayerId layer) {
        return new ReadRequest(PG, VOLUME, Optional.empty(), layer, 0, 1, Optional.empty());
    }

    private static WriteRequest writeTo(LayerId head, long sequence, int value) {
        return Commands.writeRequest(
                Commands.identity(0, sequence, 1, head), 0, filled(4096, value), false);
    }

    @Test
    void aSnapshotIsReadWithoutAnAttachmentAndAHeadIsNot() {
        LayerId next = new LayerId(200);
        await(service.write(anyWrite(1)));
        assertThat(failure(service.read(snapshotRead(HEAD))))
                .as("a head that is no snapshot")
                .isEqualTo(ErrorCode.UNKNOWN_LAYER);
        await(
                service.order(
                        new GroupOrder.SealLayer(PG, VOLUME, HEAD, next, 100, Optional.empty())));
        await(service.write(writeTo(next, 2, 2)));
        await(service.order(admit(2, new Epoch(6))));
        ReadReply reply = await(service.read(snapshotRead(HEAD)));
        assertThat(ByteBufUtil.getBytes(reply.data())).isEqualTo(filled(4096, 1));
        reply.data().release();
        BlockStatusRequest status =
                new BlockStatusRequest(
                        PG,
                        VOLUME,
                        Optional.empty(),
                        HEAD,
                        new BlockRange(0, 256),
                        10,
                        Optional.empty(),
                        OptionalLong.empty());
        assertThat(await(service.blockStatus(status)).allocated())
                .containsExactly(new BlockRange(0, 1));
        assertThat(failure(service.read(snapshotRead(next)))).isEqualTo(ErrorCode.UNKNOWN_LAYER);
        assertThat(failure(service.read(snapshotRead(new LayerId(300)))))
                .isEqualTo(ErrorCode.UNKNOWN_LAYER);
        assertThat(failure(service.read(readRequest(EPOCH, HEAD, 0, 1))))
                .as("who reads the head is admitted or not, whatever it calls it")
                .isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void aForgottenSnapshotIsNotReadAnyMore() {
        LayerId next = new LayerId(200);
        await(service.write(anyWrite(1)));
        await(
                service.order(
                        new GroupOrder.SealLayer(PG, VOLUME, HEAD, next, 100, Optional.empty())));
        await(
                service.order(
                        new GroupOrder.SealLayer(
                                PG, VOLUME, next, new LayerId(300), 200, Optional.empty())));
        await(service.order(new GroupOrder.KeepSnapshots(PG, VOLUME, 200, List.of(200L))));
        assertThat(failure(service.read(snapshotRead(HEAD)))).isEqualTo(ErrorCode.UNKNOWN_LAYER);
        await(service.read(snapshotRead(next))).data().release();
        await(service.order(new GroupOrder.KeepSnapshots(PG, VOLUME, 100, List.of())));
        await(service.read(snapshotRead(next))).data().release();
    }

    /** Does something once in the middle of a read, when that asks for memory. */
    private static final class Interrupting extends AbstractByteBufAllocator {
        private Runnable action = () -> {};

        Interrupting() {
            super(true);
        }

        void next(Runnable newAction) {
            action = newAction;
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            Runnable now = action;
            action = () -> {};
            now.run();
            return DEFAULT.directBuffer(initialCapacity, maxCapacity);
        }

        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            return DEFAULT.heapBuffer(initialCapacity, maxCapacity);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }

    @Test
    void whatIsReadCountsOnlyIfItIsStillThatVersionAfterwards() {
        LayerId next = new LayerId(200);
        await(service.write(anyWrite(1)));
        Interrupting allocator = new Interrupting();
        try (ChunkService interrupted =
                new ChunkService(
                        CONFIG,
                        served.peerRoom,
                        (volume, head) -> CompletableFuture.completedFuture(Optional.empty()),
                        allocator)) {
            interrupted.serve(Replica.DIR, PG, log, served.replica.machine);
            allocator.next(() -> log.propose(Commands.seal(HEAD, next, 100)).join());
            assertThat(failure(interrupted.read(readRequest(0, 1))))
                    .isEqualTo(ErrorCode.STALE_LAYER);
            allocator.next(() -> log.propose(Commands.keep(100)).join());
            assertThat(failure(interrupted.read(snapshotRead(HEAD))))
                    .isEqualTo(ErrorCode.UNKNOWN_LAYER);
            allocator.next(() -> log.propose(Commands.admit(VOLUME, 2, new Epoch(6))).join());
            assertThat(failure(interrupted.read(readRequest(EPOCH, next, 0, 1))))
                    .isEqualTo(ErrorCode.FENCED);
        }
    }

    @Test
    void aRequestThatNamesANewerHeadHasTheOldOneSealedFirst() {
        LayerId next = new LayerId(200);
        newHeads =
                head ->
                        CompletableFuture.completedFuture(
                                head.equals(next)
                                        ? Optional.of(sealingOf(100, HEAD, next))
                                        : Optional.empty());
        await(service.write(anyWrite(1)));
        await(service.write(writeTo(next, 2, 2)));
        ReadReply reply = await(service.read(snapshotRead(HEAD)));
        assertThat(ByteBufUtil.getBytes(reply.data())).isEqualTo(filled(4096, 1));
        reply.data().release();
        assertThat(failure(service.write(writeTo(HEAD, 3, 3)))).isEqualTo(ErrorCode.STALE_LAYER);
        // The order comes after that, and again.
        await(
                service.order(
                        new GroupOrder.SealLayer(PG, VOLUME, HEAD, next, 100, Optional.empty())));
        await(
                service.order(
                        new GroupOrder.SealLayer(PG, VOLUME, HEAD, next, 100, Optional.empty())));
        await(service.write(writeTo(next, 3, 3)));
    }

    @Test
    void aReadThatNamesANewerHeadHasTheOldOneSealedFirst() {
        LayerId next = new LayerId(200);
        newHeads =
                head -> CompletableFuture.completedFuture(Optional.of(sealingOf(100, HEAD, next)));
        await(service.write(anyWrite(1)));
        ReadReply reply = await(service.read(readRequest(EPOCH, next, 0, 1)));
        assertThat(ByteBufUtil.getBytes(reply.data())).isEqualTo(filled(4096, 1));
        reply.data().release();
        assertThat(failure(service.read(readRequest(0, 1)))).isEqualTo(ErrorCode.STALE_LAYER);
    }

    @Test
    void manyRequestsThatNameANewerHeadWaitForOneSeal() {
        LayerId next = new LayerId(200);
        CompletableFuture<Optional<Sealing>> map = new CompletableFuture<>();
        AtomicInteger asked = new AtomicInteger();
        newHeads =
                head -> {
                    asked.incrementAndGet();
                    return map;
                };
        CompletableFuture<Void> first = service.write(writeTo(next, 1, 1));
        CompletableFuture<Void> second =
                service.zero(new ZeroRequest(PG, Commands.identity(8192, 2, 1, next), 8192, 4096));
        assertThat(first).isNotDone();
        assertThat(second).isNotDone();
        map.complete(Optional.of(sealingOf(100, HEAD, next)));
        await(first);
        await(second);
        assertThat(asked).hasValue(1);
    }

    @Test
    void theOrderToSealEndsTheWaitForALateMap() {
        LayerId next = new LayerId(200);
        CompletableFuture<Optional<Sealing>> map = new CompletableFuture<>();
        newHeads = head -> map;
        await(service.write(anyWrite(1)));
        CompletableFuture<Void> write = service.write(writeTo(next, 2, 2));
        CompletableFuture<Void> toALaterHead = service.write(writeTo(new LayerId(300), 3, 3));
        assertThat(write).isNotDone();

        await(
                service.order(
                        new GroupOrder.SealLayer(PG, VOLUME, HEAD, next, 100, Optional.empty())));
        assertThat(write).isCompleted();
        assertThat(toALaterHead).isNotDone();

        map.complete(Optional.of(sealingOf(100, HEAD, next)));
        assertThat(failure(toALaterHead)).isEqualTo(ErrorCode.UNKNOWN_LAYER);
        assertFilled(snapshotRead(HEAD), 1);
        assertFilled(readRequest(EPOCH, next, 0, 1), 2);
    }

    private void assertFilled(ReadRequest request, int value) {
        ReadReply reply = await(service.read(request));
        assertThat(ByteBufUtil.getBytes(reply.data())).isEqualTo(filled(4096, value));
        reply.data().release();
    }

    @Test
    void aHeadThatNoMapKnowsIsRefused() {
        assertThat(failure(service.write(writeTo(new LayerId(200), 1, 1))))
                .isEqualTo(ErrorCode.UNKNOWN_LAYER);
        await(service.write(anyWrite(1)));
    }
}
