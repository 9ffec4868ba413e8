package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.OpenSnapshot;
import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.FakeSnapshot;
import io.mirach.testing.Rounds;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class BackupTest {
    private static final int SIZE_BYTES = 4 << 20;
    private static final int BLOCKS = SIZE_BYTES / Block.BYTES;

    private final SparseVolume disk = new SparseVolume("disk", SIZE_BYTES);
    private Random random = new Random(1);

    private void change(int times) {
        for (int i = 0; i < times; i++) {
            int first = random.nextInt(BLOCKS);
            int count = 1 + random.nextInt(Math.min(20, BLOCKS - first));
            if (random.nextInt(4) == 0) {
                disk.discard((long) first * Block.BYTES, (long) count * Block.BYTES);
            } else {
                byte[] data = new byte[count * Block.BYTES];
                random.nextBytes(data);
                disk.write((long) first * Block.BYTES, Unpooled.wrappedBuffer(data));
            }
        }
    }

    private OpenSnapshot snapshot(long id) {
        return new FakeSnapshot(id, disk.openSnapshot(id), () -> {});
    }

    private static byte[] content(SparseVolume volume) {
        ByteBuf bytes = volume.read(0, SIZE_BYTES).join();
        try {
            return ByteBufUtil.getBytes(bytes);
        } finally {
            bytes.release();
        }
    }

    /** The digest afterwards is that of the version {@code to}. */
    private byte[] exported(Optional<Long> from, long to, ContentDigest digest)
            throws IOException, InterruptedException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        BackupHeader header =
                new BackupHeader(
                        "disk",
                        "s" + to,
                        SIZE_BYTES,
                        from.map(
                                id ->
                                        new BackupHeader.Base(
                                                "s" + id, SIZE_BYTES, digest.toString())));
        BackupStream.Writer writer = new BackupStream.Writer(Channels.newChannel(out), header);
        Difference.walk(from.map(this::snapshot), snapshot(to), digest, writer, done -> {});
        writer.end(digest);
        assertThat(writer.bytes()).isEqualTo(out.size());
        return out.toByteArray();
    }

    private static void imported(byte[] stream, SparseVolume target, ContentDigest digest)
            throws IOException, InterruptedException {
        BackupImport.apply(
                new BackupStream.Reader(new ByteArrayInputStream(stream), false),
                target,
                digest,
                done -> {});
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aChainOfIncrementsGivesWhatWholeBackupsGive(long seed) throws Exception {
        random = new Random(seed);
        SparseVolume copy = new SparseVolume("copy", SIZE_BYTES);
        ContentDigest source = ContentDigest.ofNothing();
        ContentDigest held = ContentDigest.ofNothing();
        for (long id = 1; id <= 10; id++) {
            change(id == 1 ? 60 : 5);
            disk.takeSnapshot(id);
            byte[] increment =
                    exported(id == 1 ? Optional.empty() : Optional.of(id - 1), id, source);
            imported(increment, copy, held);
            assertThat(held).as("seed %d", seed).hasToString(source.toString());
            assertThat(content(copy)).isEqualTo(content(disk));

            ContentDigest afresh = ContentDigest.ofNothing();
            byte[] whole = exported(Optional.empty(), id, afresh);
            assertThat(afresh).hasToString(source.toString());
            SparseVolume restored = new SparseVolume("restored", SIZE_BYTES);
            imported(whole, restored, ContentDigest.ofNothing());
            assertThat(content(restored)).isEqualTo(content(disk));
            assertThat(restored.allocatedBlocks()).isEqualTo(disk.allocatedBlocks());
            if (id > 1) {
                assertThat(increment.length).isLessThan(whole.length);
            }
        }
        // Back again: the older one may be the target.
        ContentDigest back = ContentDigest.parse(source.toString());
        imported(exported(Optional.of(10L), 1, back), copy, held);
        assertThat(content(copy)).isEqualTo(content(disk.openSnapshot(1)));
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Rounds.of(3, 1));
    }

    @Test
    void anIncrementOnOtherContentDoesNotPass() throws Exception {
        change(20);
        disk.takeSnapshot(1);
        ContentDigest digest = ContentDigest.ofNothing();
        byte[] whole = exported(Optional.empty(), 1, digest);
        disk.write(0, Unpooled.wrappedBuffer(new byte[] {1}));
        disk.takeSnapshot(2);
        byte[] increment = exported(Optional.of(1L), 2, digest);

        SparseVolume copy = new SparseVolume("copy", SIZE_BYTES);
        ContentDigest held = ContentDigest.ofNothing();
        imported(whole, copy, held);
        // Behind the digest's back, and within what the increment replaces.
        copy.write(1, Unpooled.wrappedBuffer(new byte[] {2}));
        assertCode(ErrorCode.CHECKSUM_MISMATCH, () -> imported(increment, copy, held));
    }

    private interface Action {
        void run() throws Exception;
    }

    private static void assertCode(ErrorCode code, Action action) {
        assertThatThrownBy(action::run)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    @Test
    void damagedAndCutStreamsAreRefused() throws Exception {
        change(3);
        disk.discard(0, 4 * Block.BYTES);
        disk.takeSnapshot(1);
        byte[] stream = exported(Optional.empty(), 1, ContentDigest.ofNothing());
        for (int i = 0; i < 300; i++) {
            byte[] damaged = stream.clone();
            int at = i < 100 ? i : random.nextInt(stream.length);
            damaged[at] ^= (byte) (1 << random.nextInt(8));
            assertThatThrownBy(
                            () ->
                                    imported(
                                            damaged,
                                            new SparseVolume("copy", SIZE_BYTES),
                                            ContentDigest.ofNothing()))
                    .as("byte %d", at)
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e ->
                                    assertThat(e.code())
                                            .isIn(
                                                    ErrorCode.MALFORMED,
                                                    ErrorCode.UNSUPPORTED_VERSION));
            byte[] cut = Arrays.copyOf(stream, random.nextInt(stream.length));
            assertCode(
                    ErrorCode.MALFORMED,
                    () ->
                            imported(
                                    cut,
                                    new SparseVolume("copy", SIZE_BYTES),
                                    ContentDigest.ofNothing()));
        }
    }

    @Test
    void aDigestFollowsChangesInAnyOrder() {
        byte[] one = new byte[Block.BYTES];
        byte[] two = new byte[Block.BYTES];
        one[7] = 1;
        two[7] = 2;
        ContentDigest digest = ContentDigest.ofNothing();
        digest.add(3, one, 0);
        digest.add(4, two, 0);
        ContentDigest other = ContentDigest.ofNothing();
        other.add(4, one, 0);
        other.add(3, one, 0);
        other.add(9, new byte[Block.BYTES], 0);
        assertThat(other.toString()).isNotEqualTo(digest.toString());
        other.remove(4, one, 0);
        other.add(4, two, 0);
        assertThat(other).hasToString(digest.toString());
        assertThat(ContentDigest.parse(digest.toString())).hasToString(digest.toString());
        assertCode(ErrorCode.MALFORMED, () -> ContentDigest.parse("12"));
        // Anyone may compute it: it is in the documentation.
        ContentDigest pinned = ContentDigest.ofNothing();
        pinned.add(3, one, 0);
        assertThat(pinned)
                .hasToString("194b6dfd35d3638208477201fa1c27a49e9f360ef83b9461feb4f1cf6ff4c992");
    }

    @Test
    void onlyZeroesAndTheRestOfADeviceMayFollowABackup() throws Exception {
        change(3);
        disk.takeSnapshot(1);
        byte[] stream = exported(Optional.empty(), 1, ContentDigest.ofNothing());
        byte[] longer = Arrays.copyOf(stream, 2 * stream.length);
        importWhole(longer, false);

        longer[longer.length - 1] = 1;
        importWhole(longer, true);
        assertThatThrownBy(() -> importWhole(longer, false))
                .hasMessage("other data follows the backup's %d bytes", stream.length);

        System.arraycopy(stream, 0, longer, stream.length, stream.length);
        assertCode(ErrorCode.MALFORMED, () -> importWhole(longer, false));
        assertCode(ErrorCode.MALFORMED, () -> importWhole(longer, true));
    }

    private static void importWhole(byte[] stream, boolean onDevice) throws Exception {
        BackupImport.apply(
                new BackupStream.Reader(new ByteArrayInputStream(stream), onDevice),
                new SparseVolume("copy", SIZE_BYTES),
                ContentDigest.ofNothing(),
                done -> {});
    }
}
