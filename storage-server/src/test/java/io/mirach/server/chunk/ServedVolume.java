package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.filled;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Sealing;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.server.TestRecords;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.chunk.service.PeerRoom;
import io.mirach.server.store.StoreConfigs;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** A placement group with one volume and all that a {@link ChunkService} serves it by. */
public final class ServedVolume implements AutoCloseable {
    public static final ChunkServiceConfig CONFIG =
            new ChunkServiceConfig(1 << 20, 1 << 20, 2, 100, 4);

    public final Replica replica;
    public final DirectLog log;
    final PeerRoom peerRoom;
    public final ChunkService service;

    /**
     * @param newHeads what the cluster map says of a head that the group does not know
     */
    public ServedVolume(
            Path dir,
            LongSupplier nanoTime,
            Function<LayerId, CompletableFuture<Optional<Sealing>>> newHeads) {
        replica = new Replica(dir, StoreConfigs.unflushed());
        log = new DirectLog(replica);
        peerRoom = new PeerRoom(nanoTime);
        service =
                new ChunkService(
                        CONFIG,
                        peerRoom,
                        (volume, head) -> newHeads.apply(head),
                        ByteBufAllocator.DEFAULT);
        service.serve(Replica.DIR, PG, log, replica.machine);
        await(
                service.order(
                        TestRecords.openVolume(
                                PG,
                                VOLUME,
                                EXTENT_BYTES,
                                Commands.SIZE_BYTES,
                                Commands.allSlots(),
                                HEAD)));
        await(service.order(admit(1, EPOCH)));
    }

    static GroupOrder admit(long version, Epoch epoch) {
        return new GroupOrder.Admit(PG, VOLUME, version, List.of(epoch), List.of());
    }

    static WriteRequest anyWrite(long sequence) {
        return Commands.writeRequest(Commands.identity(0, sequence), 0, filled(4096, 1), false);
    }

    public static ReadRequest readRequest(long firstBlock, int blockCount) {
        return readRequest(EPOCH, HEAD, firstBlock, blockCount);
    }

    static ReadRequest readRequest(Epoch epoch, LayerId layer, long firstBlock, int blockCount) {
        return new ReadRequest(
                PG, VOLUME, Optional.of(epoch), layer, firstBlock, blockCount, Optional.empty());
    }

    static BlockStatusRequest statusRequest(long firstBlock, long count, int maxRuns) {
        return new BlockStatusRequest(
                PG,
                VOLUME,
                Optional.of(EPOCH),
                HEAD,
                new BlockRange(firstBlock, count),
                maxRuns,
                Optional.empty(),
                OptionalLong.empty());
    }

    public static <T> T await(CompletableFuture<T> future) {
        return future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    public static ErrorCode failure(CompletableFuture<?> future) {
        return ((MirachException) cause(future)).code();
    }

    static Throwable cause(CompletableFuture<?> future) {
        Throwable failure = catchThrowable(() -> await(future));
        assertThat(failure).isInstanceOf(CompletionException.class);
        return failure.getCause();
    }

    @Override
    public void close() {
        service.close();
        replica.close();
    }
}
