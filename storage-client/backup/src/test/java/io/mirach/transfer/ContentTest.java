package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContentTest {
    private static byte[] with(int offset, byte[] mark) {
        byte[] bytes = new byte[4_096];
        System.arraycopy(mark, 0, bytes, offset, mark.length);
        return bytes;
    }

    private static Optional<Content> beginningWith(int offset, String hex) {
        return Content.in(with(offset, HexFormat.of().parseHex(hex)), new byte[0]);
    }

    @ParameterizedTest
    @CsvSource({
        "QCOW, 0, 514649fb00000001",
        "QCOW2, 0, 514649fb00000002",
        "QCOW2, 0, 514649fb00000003",
        "VDI, 64, 7f10dabe",
        "QED, 0, 51454400",
        "GZIP, 0, 1f8b0808",
        "XZ, 0, fd377a585a000004",
        "ZSTD, 0, 28b52ffd04",
        "ZSTD, 0, 502a4d1804",
        "BZIP2, 0, 425a6839314159265359",
        "LZ4, 0, 04224d1864",
        "ZIP, 0, 504b0304",
        "SEVEN_ZIP, 0, 377abcaf271c0004",
    })
    void whatIsNoDiskIsKnownByItsBeginning(Content expected, int offset, String hex) {
        assertThat(beginningWith(offset, hex)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "VMDK, 0, KDMV",
        "VMDK_OF_ESX, 0, COWD",
        "VMDK_DESCRIPTOR, 0, # Disk DescriptorFile",
        "VHDX, 0, vhdxfile",
        "VHD, 0, conectix",
        "PARALLELS, 0, WithoutFreeSpace",
        "BACKUP, 0, MIRACHBK",
        "TAR, 257, ustar",
        "HTML, 0, <!DOCTYPE html>",
        "XML, 0, <?xml version",
    })
    void soIsWhatHasItsNameInIt(Content expected, int offset, String text) {
        byte[] mark = text.getBytes(StandardCharsets.US_ASCII);
        assertThat(Content.in(with(offset, mark), new byte[0])).contains(expected);
    }

    @Test
    void someAreKnownByTheirEndAlone() {
        byte[] end = Arrays.copyOf("conectix".getBytes(StandardCharsets.US_ASCII), 512);
        assertThat(Content.in(new byte[4_096], end)).contains(Content.VHD);
        assertThat(Content.VHD.isAtEndOf(end)).isTrue();
        assertThat(Content.VHD.isAtEndOf(new byte[512])).isFalse();
        // Too short to have such an end.
        assertThat(Content.in(new byte[8], Arrays.copyOf(end, 100))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        // Boot sectors of GRUB, Windows and a FAT file system; XFS; LUKS; an LVM volume.
        "0, eb63900000000000",
        "0, 33c08ed0bc007c8ec0",
        "0, eb3c904d5344",
        "0, 5846534200001000",
        "0, 4c554b53babe0002",
        "512, 4c4142454c4f4e45",
        "0, 0000000000000000",
        // A part of a mark is none.
        "0, 514649",
    })
    void disksAreLeftAlone(int offset, String hex) {
        assertThat(beginningWith(offset, hex)).isEmpty();
        assertThat(Content.in(new byte[0], new byte[0])).isEmpty();
    }

    @Test
    void remediesNameTheFileSoThatAShellAndQemuImgTakeItForOne() {
        Optional<Path> file = Optional.of(Path.of("it's a:b.hdd"));
        assertThat(Content.PARALLELS.remedy(file))
                .endsWith(
                        "qemu-img convert -f parallels -O qcow2 './it'\\''s a:b.hdd' whole.qcow2");
        assertThat(Content.ZIP.remedy(Optional.of(Path.of("-x.zip")))).endsWith("unzip ./-x.zip");
        assertThat(Content.GZIP.remedy(file)).endsWith("--format gzip");
        assertThat(Content.ZIP.remedy(Optional.empty())).contains("write it to a file");
    }
}
