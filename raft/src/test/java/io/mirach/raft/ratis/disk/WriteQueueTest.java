package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.raft.Linux;
import io.mirach.raft.ratis.disk.WriteQueue.Write;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteQueueTest {
    private static final int PAGE = 4096;

    @TempDir Path directory;
    private final List<Integer> descriptors = new ArrayList<>();
    private final WriteQueue queue = WriteQueue.take();

    @BeforeEach
    void requireQueue() {
        assumeTrue(queue != null, "no asynchronous I/O");
    }

    @AfterEach
    void close() {
        try (queue) {
            descriptors.forEach(Linux::close);
        }
    }

    @Test
    void aFailedWriteFailsOnlyItsOwnFile() throws IOException {
        Write first = new Write(open("first"), page(1), PAGE);
        Write unaligned = new Write(open("unaligned"), page(2), 1);
        Write last = new Write(open("last"), page(3), 0);
        assumeTrue(
                List.of("ext4", "xfs").contains(Files.getFileStore(directory).type()),
                "other file systems may take unaligned writes");

        queue.run(List.of(first, unaligned, last));

        assertThatIOException().isThrownBy(unaligned::isSynced);
        assertThat(first.isSynced()).isTrue();
        assertThat(last.isSynced()).isTrue();
        assertThat(Files.readAllBytes(directory.resolve("first"))[PAGE]).isEqualTo((byte) 1);
        assertThat(Files.readAllBytes(directory.resolve("last"))[0]).isEqualTo((byte) 3);
    }

    @Test
    void whatTheKernelRefusesIsLeftToItsOwner() throws IOException {
        ByteBuffer data = page(3);
        Write taken = new Write(open("taken"), page(1), 0);
        Write behind = new Write(open("behind"), data, 0);

        queue.run(List.of(taken, new Write(-1, page(2), 0), behind));

        assertThat(taken.isSynced()).isTrue();
        assertThat(behind.isSynced()).isFalse();
        assertThat(data.remaining()).isEqualTo(PAGE);
    }

    private int open(String name) throws IOException {
        int descriptor =
                Linux.openDirectForWriting(
                        Files.write(directory.resolve(name), new byte[2 * PAGE]).toString());
        assumeTrue(descriptor >= 0, "no direct I/O");
        descriptors.add(descriptor);
        return descriptor;
    }

    private static ByteBuffer page(int firstByte) {
        return ByteBuffer.allocateDirect(2 * PAGE)
                .alignedSlice(PAGE)
                .limit(PAGE)
                .put(0, (byte) firstByte);
    }
}
