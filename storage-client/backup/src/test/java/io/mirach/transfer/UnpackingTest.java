package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.ClientTool;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class UnpackingTest {
    @TempDir Path folder;

    private final byte[] disk = new byte[700_000];

    UnpackingTest() {
        new Random(4).nextBytes(disk);
        Arrays.fill(disk, 100_000, 500_000, (byte) 0);
    }

    private byte[] packed(Compression compression) throws Exception {
        String program = compression.command().get(0);
        ClientTool.require(program);
        Path file = Files.write(folder.resolve("disk"), disk);
        ClientTool.run("sh", "-c", program + " -c < \"$0\" > \"$0.packed\"", file.toString())
                .succeeded();
        return Files.readAllBytes(folder.resolve("disk.packed"));
    }

    private static byte[] unpacked(Compression compression, InputStream packed) throws IOException {
        try (Unpacking in = new Unpacking("disk.x", compression, packed)) {
            return in.readAllBytes();
        }
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void whatWasPackedComesOutAndWhatWasCutDoesNot(Compression compression) throws Exception {
        byte[] packed = packed(compression);
        assertThat(Content.in(packed, new byte[0]).flatMap(Content::format))
                .contains(compression.word());
        assertThat(unpacked(compression, new ByteArrayInputStream(packed))).isEqualTo(disk);
        for (int missing : new int[] {1, 5, packed.length / 2}) {
            byte[] cut = Arrays.copyOf(packed, packed.length - missing);
            assertThatThrownBy(() -> unpacked(compression, new ByteArrayInputStream(cut)))
                    .as("without the last %d bytes", missing)
                    .hasMessageContaining("disk.x is damaged or cut short")
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.MALFORMED));
        }
    }

    @Test
    void severalGzipStreamsInOneFileAreOneDisk() throws Exception {
        ByteArrayOutputStream twice = new ByteArrayOutputStream();
        twice.write(packed(Compression.GZIP));
        twice.write(packed(Compression.GZIP));
        assertThat(unpacked(Compression.GZIP, new ByteArrayInputStream(twice.toByteArray())))
                .hasSize(2 * disk.length);
    }

    /** To the program a stream that cannot be read further looks like one that ends. */
    @Test
    void anUnreadableStreamIsNotTakenForAShortOne() throws Exception {
        byte[] packed = packed(Compression.GZIP);
        InputStream broken =
                new InputStream() {
                    @Override
                    public int read() throws IOException {
                        throw new IOException("disk error");
                    }
                };
        InputStream unreadable = new SequenceInputStream(new ByteArrayInputStream(packed), broken);
        assertThatThrownBy(() -> unpacked(Compression.GZIP, unreadable))
                .isInstanceOf(IOException.class)
                .hasMessage("disk error");
    }

    @ParameterizedTest
    @CsvSource({
        "disk.raw.gz, GZIP, disk.raw, gzip -dk ./disk.raw.gz",
        "/a/D.IMG.XZ, XZ, D.IMG, xz -dk /a/D.IMG.XZ",
        "vm1.mbk.zst, ZSTD, vm1.mbk, zstd -dk ./vm1.mbk.zst",
    })
    void theNameTellsTheCompressionAndWhatIsInside(
            Path file, Compression expected, Path inside, String command) {
        assertThat(Compression.ofName(file)).contains(expected);
        assertThat(Compression.nameInside(file)).isEqualTo(inside);
        assertThat(expected.unpackCommand(file)).isEqualTo(command);
    }

    @Test
    void nothingIsUnpackedOverItself() {
        Path file = Path.of("disk.tgz");
        assertThat(Compression.ofName(file)).isEmpty();
        assertThat(Compression.GZIP.unpackCommand(file))
                .isEqualTo("gzip -dc < ./disk.tgz > ./disk.tgz.unpacked");
    }
}
