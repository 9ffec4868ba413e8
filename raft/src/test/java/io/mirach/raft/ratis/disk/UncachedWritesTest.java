package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class UncachedWritesTest {
    private static final int PAGE = 4096;
    private static final int OFFSET = 1000;
    private static final int DATA_BYTES = 32 << 10;

    @TempDir Path root;
    private Path directory;
    private UncachedWrites allowed;
    private long applied = -1;
    private final Random random = new Random(5);

    @BeforeEach
    void allow() throws IOException {
        directory = Files.createDirectories(root.resolve("own/group/current"));
        allowed = UncachedWrites.allow(directory, () -> applied);
    }

    @AfterEach
    void close() {
        allowed.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFileIsAsIfWrittenThroughTheCacheAfterEverySync(boolean recycled) throws IOException {
        Path other = Files.createDirectories(root.resolve("other/group/current"));
        if (recycled) {
            for (Path log : List.of(directory, other)) {
                try (var old = begin(log, 0)) {
                    for (int index = 0; index < 30; index++) {
                        old.write(WrittenLog.entry(index, 1, 200_000, new Random(index)));
                    }
                }
                new NamedSegment(log, 0).recycle(List.of(file(log, 0)));
            }
        }
        try (var uncached = begin(directory, 0);
                var cached = begin(other, 0)) {
            assertThat(Files.size(file(directory, 0)) == SectorSums.FILE_BYTES).isEqualTo(recycled);
            int end = 8;
            for (int index = 0; index < 60; index++) {
                LogEntryProto entry =
                        index % 10 == 9
                                ? toEndOfPage(index, end)
                                : WrittenLog.entry(
                                        index,
                                        1,
                                        1 + random.nextInt(index % 2 == 0 ? 3000 : 200_000),
                                        random);
                end += WrittenLog.bytes(entry);
                uncached.write(entry);
                cached.write(entry);
                if (index % 10 >= 6) {
                    uncached.flush();
                    cached.flush();
                    assertThat(Arrays.mismatch(padded(directory), padded(other))).isEqualTo(-1);
                }
            }
        }
        assertThat(Files.mismatch(file(directory, 0), file(other, 0))).isEqualTo(-1);
    }

    private LogEntryProto toEndOfPage(int index, int end) {
        int beyond = (end + WrittenLog.bytes(WrittenLog.entry(index, 1, 2 * PAGE, random))) % PAGE;
        return WrittenLog.entry(index, 1, 2 * PAGE - beyond, random);
    }

    /** How many zeroes lie ahead does not matter. */
    private static byte[] padded(Path log) throws IOException {
        return Arrays.copyOf(Files.readAllBytes(file(log, 0)), SectorSums.FILE_BYTES);
    }

    @Test
    void aSegmentIsNotInThePageCache() throws IOException {
        assumeTrue(
                List.of("ext4", "xfs").contains(Files.getFileStore(root).type()),
                "needs ext4 or XFS");
        write(0);

        try (FileChannel file = FileChannel.open(file(directory, 0))) {
            assertThat(file.map(FileChannel.MapMode.READ_ONLY, 2 * PAGE, PAGE).isLoaded())
                    .isFalse();
        }
    }

    @Test
    void whatRefusesSuchWritesIsWrittenThroughTheCache() throws IOException {
        Path file = Files.createSymbolicLink(file(directory, 0), Path.of("/dev/null"));

        assertThat(UncachedWrites.open(file, SectorSums.ofZeroes())).isEmpty();
    }

    @Test
    void dataIsConfirmedAtItsPlaceAndNowhereElse() throws IOException {
        write(0);
        write(1);
        ByteBuffer data = data(0);

        for (long offset = -PAGE; offset < 200_000; offset++) {
            assertThat(isKnown(0, offset, data)).isEqualTo(offset == OFFSET);
        }
        assertThat(isKnown(0, OFFSET + (1L << 32), data)).isFalse();
        assertThat(isKnown(1, OFFSET, data)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20_000, DATA_BYTES - 1})
    void oneByteAmongZeroesIsNotConfirmedElsewhere(int index) {
        ByteBuffer file = ByteBuffer.allocate(2 * DATA_BYTES).put(OFFSET + index, (byte) 1);
        SectorSums sums = SectorSums.ofZeroes();
        sums.append(file);

        for (int shift : new int[] {-512, -1, 1, 512, PAGE}) {
            assertThat(sums.isAppendedAt(OFFSET + shift, file.slice(OFFSET, DATA_BYTES))).isFalse();
        }
    }

    @Test
    void oneRepeatedByteIsNotConfirmedALittleBeforeItsPlace() {
        byte[] file = new byte[2 * DATA_BYTES];
        Arrays.fill(file, OFFSET, OFFSET + DATA_BYTES, (byte) 7);
        SectorSums sums = SectorSums.ofZeroes();
        sums.append(ByteBuffer.wrap(file));

        assertThat(sums.isAppendedAt(OFFSET - 1, ByteBuffer.wrap(file, OFFSET, DATA_BYTES)))
                .isFalse();
    }

    @Test
    void checksumsGoOnceTheirSegmentIsAppliedOrCutOff() throws IOException {
        write(0);
        write(1);
        applied = 0;
        write(2);
        assertThat(isKnown(0, OFFSET, data(0))).isFalse();
        assertThat(isKnown(1, OFFSET, data(1))).isTrue();

        ByteBuffer cutOff = data(2);
        write(2);
        assertThat(isKnown(2, OFFSET, cutOff)).isFalse();
    }

    private boolean isKnown(long segment, long offset, ByteBuffer data) {
        return new NamedSegment(directory, segment).isKnownToHave(offset, data);
    }

    private ByteBuffer data(long segment) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(file(directory, segment)), OFFSET, DATA_BYTES);
    }

    private void write(long segment) throws IOException {
        try (var out = begin(directory, segment)) {
            out.write(WrittenLog.entry(segment, 1, 128 << 10, random));
        }
    }

    private static SegmentedRaftLogOutputStream begin(Path log, long segment) throws IOException {
        return new SegmentedRaftLogOutputStream(
                file(log, segment).toFile(),
                false,
                8 << 20,
                64 << 10,
                ByteBuffer.allocateDirect(256 << 10));
    }

    private static Path file(Path log, long segment) {
        return log.resolve("log_inprogress_" + segment);
    }
}
