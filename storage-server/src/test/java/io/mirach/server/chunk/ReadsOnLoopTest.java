package io.mirach.server.chunk;

import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.client.transport.EventLoops;
import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.data.ReadReply;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads that an event loop asks for, and that need the disk. */
@Timeout(60)
class ReadsOnLoopTest {
    private static final int BLOCKS = 16;

    @TempDir Path dir;
    private final byte[] content = new byte[BLOCKS * Block.BYTES];
    private EventLoops loops = EventLoops.start("reads", 1);
    private ServedVolume served;

    @BeforeEach
    void write() {
        served =
                new ServedVolume(
                        dir, () -> 0, head -> CompletableFuture.completedFuture(Optional.empty()));
        new Random(78).nextBytes(content);
        await(
                served.service.write(
                        Commands.writeRequest(Commands.identity(0, 1), 0, content, false)));
    }

    @AfterEach
    void close() {
        loops.close();
        served.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachReadOfOneTurnGetsItsOwnBlocks(boolean withoutEpoll) {
        if (withoutEpoll) {
            loops.close();
            loops = EventLoops.of(new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()));
        }
        var reads =
                onLoop(
                        () ->
                                IntStream.range(0, 60)
                                        .mapToObj(i -> read(i % 11, 1 + i % 6))
                                        .toList());
        for (int i = 0; i < reads.size(); i++) {
            assertBlocks(reads.get(i), i % 11, 1 + i % 6);
        }
    }

    @Test
    void anOpenFileOfTheOnlyDiskNeedsNoThread() throws IOException {
        openTheFile();
        endTheThreads();
        assertBlocks(onLoop(() -> read(5, 2)), 5, 2);
    }

    @Test
    void aLoopOpensNoFile() {
        endTheThreads();
        assertThat(failure(onLoop(() -> read(5, 2)))).isEqualTo(ErrorCode.SHUTTING_DOWN);
    }

    @Test
    void aLoopThatServesTwoDisksSubmitsToNeither() throws IOException {
        openTheFile();
        served.service.serve(new UUID(7, 8), Commands.PG, served.log, served.replica.machine);
        endTheThreads();
        assertThat(failure(onLoop(() -> read(5, 2)))).isEqualTo(ErrorCode.SHUTTING_DOWN);
    }

    @Test
    void aReaderThatIsFencedWhileItWaitsGetsNothing() throws IOException {
        openTheFile();
        Epoch next = new Epoch(Commands.EPOCH.value() + 1);
        var overtaken =
                onLoop(
                        () -> {
                            var read = read(5, 1);
                            await(served.service.order(ServedVolume.admit(2, next)));
                            return read;
                        });
        assertThat(failure(overtaken)).isEqualTo(ErrorCode.FENCED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentThatIsZeroedOrCutIsDamage(boolean cut) throws IOException {
        openTheFile();
        for (Path segment : segments()) {
            Files.write(segment, new byte[cut ? 0 : (int) Files.size(segment)]);
        }
        sync();
        assertThat(failure(onLoop(() -> read(5, 1)))).isEqualTo(ErrorCode.DAMAGED_BLOCK);
    }

    @Test
    void readsThatDoNotEndAreLimitedByWhatTheyAskFor() throws IOException {
        openTheFile();
        var reads =
                onLoop(
                        () -> {
                            var same = Stream.generate(() -> read(0, BLOCKS)).limit(100).toList();
                            // Nothing ends on this loop meanwhile, as if the disk hung.
                            await(CompletableFuture.anyOf(same.toArray(CompletableFuture[]::new)));
                            return same;
                        });
        reads.forEach(read -> assertBlocks(read, 0, BLOCKS));
    }

    @Test
    void aReadThatOutlastsItsDataDirOpensNoFile() {
        var target =
                new ReadTarget(
                        Commands.VOLUME,
                        Optional.of(Commands.EPOCH),
                        Commands.HEAD,
                        false,
                        VolumeKey.NO_TAG,
                        false);
        var work = new DataRead(target, 5, 1, ByteBufAllocator.DEFAULT);
        DataRead.Begun begun = work.begin(served.replica.machine);
        served.replica.close();
        assertThat(begun.blocks().fromDisk().fetch()).isZero();
        assertThat(work.finish(served.replica.machine, begun)).isEmpty();
    }

    private void openTheFile() throws IOException {
        assumeTrue(
                List.of("ext4", "xfs").contains(Files.getFileStore(dir).type()),
                "needs ext4 or XFS");
        sync();
        // The first read may only find the size of the disk's sectors.
        assertBlocks(read(0, 1), 0, 1);
    }

    /** A loop cannot read what has yet to be written back. */
    private void sync() throws IOException {
        for (Path segment : segments()) {
            try (FileChannel file = FileChannel.open(segment)) {
                file.force(true);
            }
        }
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.walk(dir)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> file.getParent().getParent().endsWith("segments"))
                    .toList();
        }
    }

    /** Whatever is handed over to them afterwards fails. */
    private void endTheThreads() {
        served.service.close();
        served.service.serve(Replica.DIR, Commands.PG, served.log, served.replica.machine);
    }

    private <T> T onLoop(Supplier<T> work) {
        return await(CompletableFuture.supplyAsync(work, loops.next()));
    }

    private CompletableFuture<ReadReply> read(int first, int count) {
        return served.service.read(ServedVolume.readRequest(first, count));
    }

    private void assertBlocks(CompletableFuture<ReadReply> read, int first, int count) {
        ReadReply reply = await(read);
        byte[] found = ByteBufUtil.getBytes(reply.data());
        reply.data().release();
        assertThat(found)
                .isEqualTo(
                        Arrays.copyOfRange(
                                content, first * Block.BYTES, (first + count) * Block.BYTES));
    }
}
