package io.mirach.server.store.direct;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.client.transport.EventLoops;
import io.netty.channel.IoEventLoop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadBatchTest {
    // Ends within a sector.
    private static final int FILE_BYTES = (2 << 20) + 100;

    @TempDir Path dir;
    private final DirectFiles disk = new DirectFiles();
    private final List<DirectFile> files = new ArrayList<>();
    private final List<byte[]> contents = new ArrayList<>();
    private final ReadBatch batch = new ReadBatch();
    private final Random random = new Random(58);

    @BeforeEach
    void open() throws IOException {
        assumeTrue(
                List.of("ext4", "xfs").contains(Files.getFileStore(dir).type()),
                "needs ext4 or XFS");
        for (int i = 0; i < 3; i++) {
            byte[] content = new byte[FILE_BYTES];
            random.nextBytes(content);
            contents.add(content);
            files.add(disk.open(Files.write(dir.resolve("file-" + i), content)));
        }
        // Finds the size of the disk's sectors.
        batch.add(files.get(0), 600, ByteBuffer.allocate(1));
        batch.run();
    }

    @AfterEach
    void close() {
        files.forEach(DirectFile::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void piecesThatOverlapTouchOrLieApartBringTheirBytes(boolean largeSectors) {
        if (largeSectors) {
            disk.refused(DirectFiles.SMALLEST_SECTOR_BYTES);
        }
        for (int round = 0; round < 20; round++) {
            List<Runnable> checks = new ArrayList<>();
            for (int left = 1 + random.nextInt(400); left > 0; left--) {
                int file = random.nextInt(files.size());
                int length = 1 + random.nextInt(round % 2 == 0 ? 5000 : ReadBatch.MAX_BYTES);
                int offset = random.nextInt(FILE_BYTES - length + 1);
                ByteBuffer into = ByteBuffer.allocate(length + 3).position(3);
                ReadBatch.Piece piece = batch.add(files.get(file), offset, into);
                ByteBuffer expected = ByteBuffer.wrap(contents.get(file), offset, length);
                checks.add(() -> assertThat(piece.isRead() && into.equals(expected)).isTrue());
            }
            batch.run();
            checks.forEach(Runnable::run);
        }
    }

    @Test
    void aLogWithAFifthOfDeadBlocksTakesFewReadsInAnyOrder() {
        List<Integer> offsets = new ArrayList<>();
        for (int offset = 0; offset + 4096 <= FILE_BYTES; offset += 4096 + 90) {
            offsets.add(offset);
        }
        Collections.shuffle(offsets, random);
        for (int offset : offsets.subList(0, offsets.size() * 4 / 5)) {
            batch.add(files.get(0), offset, ByteBuffer.allocate(4096));
        }

        assertThat(batch.run()).isBetween(8, 10);
    }

    @Test
    void aLargeGapIsNotRead() {
        batch.add(files.get(0), 0, ByteBuffer.allocate(4096));
        batch.add(files.get(0), 6 * 4096, ByteBuffer.allocate(4096));

        assertThat(batch.run()).isEqualTo(2);
    }

    @Test
    void whatLiesBeyondTheEndIsNotReadButItsNeighbourIs() {
        ReadBatch.Piece last = batch.add(files.get(0), FILE_BYTES - 50, ByteBuffer.allocate(50));
        ReadBatch.Piece beyond = batch.add(files.get(0), FILE_BYTES - 1, ByteBuffer.allocate(2));
        batch.run();

        assertThat(last.isRead()).isTrue();
        assertThat(beyond.isRead()).isFalse();
    }

    @Test
    void aClosedFileIsNotReadThoughAnotherHasItsDescriptor() {
        ReadBatch.Piece piece = batch.add(files.get(0), 0, ByteBuffer.allocate(50));
        files.get(0).close();
        files.add(disk.open(dir.resolve("file-1")));
        batch.run();

        assertThat(piece.isRead()).isFalse();
    }

    @Test
    void aDiskThatTakesNoSizeOfSectorIsLeftToOrdinaryReads() {
        ReadBatch.Piece piece = batch.add(files.get(0), 0, ByteBuffer.allocate(50));
        disk.refused(DirectFiles.SMALLEST_SECTOR_BYTES);
        disk.refused(DirectFiles.LARGEST_SECTOR_BYTES);
        batch.run();

        assertThat(piece.isRead()).isFalse();
        assertThat(disk.open(dir.resolve("file-1"))).isNull();
    }

    @Test
    void aReadInFlightDoesNotCountOnceItsFileIsClosed() {
        List<CompletableFuture<Boolean>> reads = new ArrayList<>();
        inLastTurn(
                loop -> {
                    reads.add(submit(files.get(0), loop));
                    reads.add(submit(files.get(1), loop));
                    files.get(0).close();
                });
        assertThat(reads).map(CompletableFuture::join).containsExactly(false, true);
    }

    @Test
    void aDiskWhoseReadsDoNotEndLeavesRoomForAnother() {
        files.add(new DirectFiles().open(dir.resolve("file-1")));
        List<CompletableFuture<Boolean>> reads = new ArrayList<>();
        inLastTurn(
                loop -> {
                    for (int i = 0;
                            i < ReadQueue.LOOP_CELLS * ReadQueue.CELL_BYTES / ReadBatch.MAX_BYTES;
                            i++) {
                        reads.add(submit(files.get(0), loop));
                    }
                    assertThat(files.get(0).takesReadsOnLoop()).isFalse();
                    var other = submit(files.get(3), loop);
                    assertThat(other).as("left to the loop").isNotDone();
                    reads.add(other);
                });
        assertThat(reads).map(CompletableFuture::join).containsOnly(true);
        assertThat(files.get(0).takesReadsOnLoop()).isTrue();
    }

    /** Nothing is collected during the work, and the queue is closed with its reads in flight. */
    private static void inLastTurn(Consumer<LoopQueue> work) {
        try (EventLoops loops = EventLoops.start("reads", 1)) {
            IoEventLoop loop = (IoEventLoop) loops.next();
            loop.submit(
                            () -> {
                                try (LoopQueue queue = LoopQueue.open(loop)) {
                                    work.accept(queue);
                                }
                            })
                    .syncUninterruptibly();
        }
    }

    private CompletableFuture<Boolean> submit(DirectFile file, LoopQueue loop) {
        CompletableFuture<Boolean> isRead = new CompletableFuture<>();
        ReadBatch.Piece piece = batch.add(file, 0, ByteBuffer.allocate(ReadBatch.MAX_BYTES));
        batch.whenEnded(() -> isRead.complete(piece.isRead()));
        batch.submit(loop);
        return isRead.orTimeout(30, TimeUnit.SECONDS);
    }
}
