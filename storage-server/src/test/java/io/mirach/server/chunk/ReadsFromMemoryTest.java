package io.mirach.server.chunk;

import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.failure;
import static io.mirach.server.chunk.ServedVolume.readRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.data.ReadReply;
import io.mirach.raft.RefusedException;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What event loops answer by themselves. */
@Timeout(60)
class ReadsFromMemoryTest {
    @TempDir Path dir;
    private ServedVolume served;
    private ChunkService withoutReaders;
    private long sequence;

    @BeforeEach
    void open() {
        served =
                new ServedVolume(
                        dir, () -> 0, head -> CompletableFuture.completedFuture(Optional.empty()));
        withoutReaders =
                new ChunkService(
                        new ChunkServiceConfig(1 << 20, 1 << 20, 1, 100, 0),
                        served.peerRoom,
                        (volume, head) -> CompletableFuture.completedFuture(Optional.empty()),
                        ByteBufAllocator.DEFAULT);
        withoutReaders.serve(Replica.DIR, Commands.PG, served.log, served.replica.machine);
        // Its threads have ended, so whatever is handed over to them fails.
        withoutReaders.close();
        withoutReaders.serve(Replica.DIR, Commands.PG, served.log, served.replica.machine);
    }

    @AfterEach
    void close() {
        served.close();
    }

    @Test
    void cachedBlocksNeedNoReaderButStoredOnesDo() {
        assertHandedOver(0, 1);
        write(0, 2, 7);
        assertHandedOver(0, 2);
        assertThat(read(served.service, 0, 2)).containsExactly(7, 7);
        assertThat(read(withoutReaders, 0, 2)).containsExactly(7, 7);
        assertHandedOver(0, 3);
    }

    @Test
    void anOverwrittenBlockComesFromTheCacheAsItIsNow() {
        write(0, 2, 7);
        assertThat(read(served.service, 0, 2)).containsExactly(7, 7);
        write(1, 1, 8);
        assertThat(read(withoutReaders, 0, 2)).containsExactly(7, 8);
    }

    @Test
    void neitherAFencedReaderNorAFormerLeaderUsesTheMemory() {
        write(0, 1, 7);
        assertThat(read(served.service, 0, 1)).containsExactly(7);
        await(served.service.order(ServedVolume.admit(2, new Epoch(Commands.EPOCH.value() + 1))));
        assertThat(failure(withoutReaders.read(readRequest(0, 1)))).isEqualTo(ErrorCode.FENCED);
        served.log.refuseReads(
                new RefusedException(RefusedException.Reason.NOT_LEADER, Optional.empty()));
        assertThat(failure(withoutReaders.read(readRequest(0, 1)))).isEqualTo(ErrorCode.NOT_LEADER);
    }

    private void write(long firstBlock, int blocks, int value) {
        byte[] data = Commands.filled(blocks * Block.BYTES, value);
        await(
                served.service.write(
                        Commands.writeRequest(
                                Commands.identity(0, ++sequence),
                                firstBlock * Block.BYTES,
                                data,
                                false)));
    }

    /** The first byte of each block. */
    private static int[] read(ChunkService service, long firstBlock, int blocks) {
        ReadReply reply = await(service.read(readRequest(firstBlock, blocks)));
        try {
            return IntStream.range(0, blocks)
                    .map(i -> reply.data().readSlice(Block.BYTES).readByte())
                    .toArray();
        } finally {
            reply.data().release();
        }
    }

    private void assertHandedOver(long firstBlock, int blocks) {
        assertThat(failure(withoutReaders.read(readRequest(firstBlock, blocks))))
                .isEqualTo(ErrorCode.SHUTTING_DOWN);
    }
}
