package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.OneVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.ClientTool;
import io.mirach.testing.SparseVolume;
import io.mirach.testing.VolumeBytes;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With the real program: what it takes for a whole image is the point. */
@Tag("slow")
class QemuImgTest {
    private static final int DISK_BYTES = 8 << 20;

    @TempDir Path folder;

    private final byte[] disk = new byte[DISK_BYTES];

    @BeforeEach
    void makeDisk() throws IOException {
        ClientTool.require("qemu-img");
        Random random = new Random(3);
        for (int at = 0; at < DISK_BYTES; at += 2 << 20) {
            byte[] data = new byte[300_000];
            random.nextBytes(data);
            System.arraycopy(data, 0, disk, at, data.length);
        }
        // Also the end: where a size is rounded down, it is missing.
        Arrays.fill(disk, DISK_BYTES - 9_000, DISK_BYTES, (byte) 7);
        Files.write(folder.resolve("disk.raw"), disk);
    }

    private Path image(String name, String driver, String... options) throws Exception {
        Path image = folder.resolve(name);
        List<String> command = new ArrayList<>(List.of("qemu-img", "convert", "-O", driver));
        for (String option : options) {
            command.addAll(List.of("-o", option));
        }
        command.addAll(List.of(folder.resolve("disk.raw").toString(), image.toString()));
        ClientTool.run(command).succeeded();
        return image;
    }

    /** As the command does it, up to the volume. */
    private static byte[] imported(Path file, ImageFormat format) throws Exception {
        try (ImageSource source = ImageSource.open(file)) {
            ImagePart image =
                    format == ImageFormat.OVA ? OvaArchive.disk(source) : ImagePart.allOf(source);
            SelfContained.check(image, format);
            SparseVolume volume = new SparseVolume("disk", QemuImg.checkedSizeBytes(image, format));
            try (EventLoops loops = EventLoops.start("test", 1)) {
                double[] done = new double[1];
                QemuImg.read(
                        image,
                        format,
                        volume,
                        socket -> OneVolume.serve(volume, socket, loops),
                        hundredths -> done[0] = hundredths);
                assertThat(done[0]).isEqualTo(100);
            }
            return VolumeBytes.of(volume);
        }
    }

    private static void assertRefused(ErrorCode code, String why, Path file, ImageFormat format) {
        assertThatThrownBy(() -> imported(file, format))
                .as("%s", file)
                .hasMessageContaining(why)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    private static void overwrite(Path file, long offset, int... bytes) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(offset < 0 ? open.length() + offset : offset);
            for (int each : bytes) {
                open.write(each);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "QCOW2, qcow2, compat=1.1",
        "QCOW2, qcow2, compat=0.10",
        "QCOW2, qcow2, extended_l2=on",
        "QCOW2, qcow2, preallocation=metadata",
        "VMDK, vmdk, subformat=monolithicSparse",
        "VMDK, vmdk, subformat=streamOptimized",
        "VHD, vpc, 'subformat=dynamic,force_size=on'",
        "VHD, vpc, 'subformat=fixed,force_size=on'",
        "VHDX, vhdx, subformat=dynamic",
        "VHDX, vhdx, subformat=fixed",
        "VDI, vdi, preallocation=off",
        "QED, qed, cluster_size=65536",
    })
    @Tag("slow")
    void aDiskComesOutAsItWasAndACutImageNotAtAll(ImageFormat format, String driver, String options)
            throws Exception {
        Path image = image("disk." + driver, driver, options);
        try (ImageSource source = ImageSource.open(image)) {
            assertThat(Content.in(source.beginning(), source.end()))
                    .contains(Content.valueOf(format.name()));
        }
        assertThat(imported(image, format)).isEqualTo(disk);

        byte[] bytes = Files.readAllBytes(image);
        for (int part : new int[] {2, 3, 10}) {
            Path cut = folder.resolve("cut");
            Files.write(cut, Arrays.copyOf(bytes, bytes.length - bytes.length / part));
            assertThatThrownBy(() -> imported(cut, format))
                    .as("without one part in %d", part)
                    .isInstanceOf(MirachException.class);
        }
        assertNoCutChangesTheDisk(image, format, 1, 512, 32 << 10);
    }

    /** A cut that takes only padding does no harm. */
    private void assertNoCutChangesTheDisk(Path image, ImageFormat format, int... cuts)
            throws Exception {
        byte[] bytes = Files.readAllBytes(image);
        for (int cut : cuts) {
            Path rest =
                    Files.write(folder.resolve("cut"), Arrays.copyOf(bytes, bytes.length - cut));
            try {
                assertThat(Arrays.mismatch(imported(rest, format), disk))
                        .as("first wrong byte without the last %d", cut)
                        .isEqualTo(-1);
            } catch (MirachException refused) {
                assertThat(refused.code()).isIn(ErrorCode.MALFORMED, ErrorCode.INVALID_ARGUMENT);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"zlib", "zstd"})
    void aCutInACompressedClusterIsFound(String compression) throws Exception {
        // With few symbols, zeroes in place of the missing bytes unpack without an error.
        Random random = new Random(4);
        for (int at = DISK_BYTES - (64 << 10); at < DISK_BYTES; at++) {
            disk[at] = (byte) random.nextInt(64);
        }
        Path raw = Files.write(folder.resolve("disk.raw"), disk);
        Path image = folder.resolve("packed");
        ClientTool.run(
                        "qemu-img",
                        "convert",
                        "-cOqcow2",
                        "-ocompression_type=" + compression,
                        raw.toString(),
                        image.toString())
                .succeeded();

        assertThat(imported(image, ImageFormat.QCOW2)).isEqualTo(disk);
        assertNoCutChangesTheDisk(image, ImageFormat.QCOW2, 1, 511, 1024, 32 << 10);
    }

    @ParameterizedTest
    @CsvSource({"zlib, 64k", "zstd, 512", "zstd, 64k", "zstd, 2M"})
    void anImageMayEndWithItsLastCompressedByte(String compression, String cluster)
            throws Exception {
        Path image = folder.resolve("packed");
        String options = "-ocompression_type=" + compression + ",cluster_size=" + cluster;
        ClientTool.run("qemu-img", "create", "-fqcow2", options, image.toString(), "2M")
                .succeeded();
        // Unlike qemu-img convert, this does not fill the last sector.
        ClientTool.run("qemu-io", "-c", "write -c -P 7 0 " + cluster, image.toString()).succeeded();
        byte[] bytes = Files.readAllBytes(image);
        assertThat(bytes.length % 512).isNotZero();

        assertThat(Arrays.copyOf(imported(image, ImageFormat.QCOW2), 512)).containsOnly(7);

        // The last bytes of deflate may hold only the mark of its end.
        for (int cut = compression.equals("zlib") ? 3 : 1; cut <= bytes.length % 512; cut++) {
            try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
                file.setLength(bytes.length - cut);
            }
            assertRefused(ErrorCode.MALFORMED, "compressed data", image, ImageFormat.QCOW2);
        }
    }

    @Test
    void aCutInATableIsFound() throws Exception {
        Path image = image("disk", "qcow2");
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(image));
        int table = (int) bytes.getLong((int) bytes.getLong(40));
        Files.write(image, Arrays.copyOf(bytes.array(), table + 4));

        assertRefused(ErrorCode.MALFORMED, "tables", image, ImageFormat.QCOW2);
    }

    @Test
    void oldReferenceCountsAreNoDamageInADirtyImage() throws Exception {
        Path image = image("disk", "qcow2", "lazy_refcounts=on");
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(image));
        long counts = bytes.getLong((int) bytes.getLong(48));
        overwrite(image, counts + 10, 0, 0, 0, 0);
        assertRefused(ErrorCode.MALFORMED, "refcount", image, ImageFormat.QCOW2);

        overwrite(image, 79, 1);
        assertThat(imported(image, ImageFormat.QCOW2)).isEqualTo(disk);
        assertNoCutChangesTheDisk(image, ImageFormat.QCOW2, 1, 128 << 10);
    }

    @ParameterizedTest
    @CsvSource({"a:b.qcow2", "'c, d=e.qcow2'", "-f.qcow2", "json:{}.qcow2", "'ü \" \\ %.qcow2'"})
    void anyFileNameWillDo(String name) throws Exception {
        Path image = Files.move(image("plain", "qcow2"), folder.resolve(name));
        assertThat(imported(image, ImageFormat.QCOW2)).isEqualTo(disk);
    }

    @Test
    void anImageThatNamesOtherFilesIsRefused() throws Exception {
        Path secret = Files.write(folder.resolve("secret"), new byte[1 << 20]);
        Path overlay = folder.resolve("overlay");
        for (String driver : List.of("qcow2", "qed", "vmdk")) {
            Path base = driver.equals("vmdk") ? image("base", driver) : secret;
            ClientTool.run(
                            "qemu-img",
                            "create",
                            "-f",
                            driver,
                            "-F",
                            driver.equals("vmdk") ? driver : "raw",
                            "-b",
                            base.toString(),
                            overlay.toString())
                    .succeeded();
            assertRefused(
                    ErrorCode.INVALID_ARGUMENT,
                    "not a whole disk",
                    overlay,
                    ImageFormat.ofWord(driver).orElseThrow());
        }
        Path outside = image("outside", "qcow2", "data_file=" + folder + "/data,data_file_raw=on");
        assertRefused(ErrorCode.INVALID_ARGUMENT, "in another file", outside, ImageFormat.QCOW2);
        for (String form : List.of("monolithicFlat", "twoGbMaxExtentSparse")) {
            Path descriptor = image(form + ".vmdk", "vmdk", "subformat=" + form);
            assertRefused(ErrorCode.INVALID_ARGUMENT, "not a whole", descriptor, ImageFormat.VMDK);
        }
        Path extent = folder.resolve("twoGbMaxExtentSparse-s001.vmdk");
        assertRefused(ErrorCode.INVALID_ARGUMENT, "not a whole disk", extent, ImageFormat.VMDK);
    }

    /** Without its parent qemu-img reads zeroes from it, and calls that a success. */
    @Test
    void aDifferencingDiskIsRefused() throws Exception {
        Path vhd = image("d.vhd", "vpc");
        overwrite(vhd, -512 + 60, 0, 0, 0, 4);
        assertRefused(ErrorCode.INVALID_ARGUMENT, "differencing", vhd, ImageFormat.VHD);
        Path vdi = image("d.vdi", "vdi");
        overwrite(vdi, 76, 4);
        assertRefused(ErrorCode.INVALID_ARGUMENT, "differencing", vdi, ImageFormat.VDI);
        Path vhdx = image("d.vhdx", "vhdx");
        overwrite(vhdx, parametersOf(vhdx) + 4, 2);
        assertRefused(ErrorCode.INVALID_ARGUMENT, "differencing", vhdx, ImageFormat.VHDX);
    }

    /** The first thing in the metadata of what qemu-img makes: the size of a block. */
    private static long parametersOf(Path vhdx) throws IOException {
        byte[] bytes = Files.readAllBytes(vhdx);
        byte[] item = {0x37, 0x67, (byte) 0xa1, (byte) 0xca};
        for (int at = 0; at < bytes.length - 32; at += 16) {
            if (Arrays.equals(bytes, at, at + 4, item, 0, 4)) {
                long table = at / (64 << 10) * (64L << 10);
                return table
                        + (bytes[at + 16] & 0xff)
                        + ((bytes[at + 17] & 0xff) << 8)
                        + ((bytes[at + 18] & 0xff) << 16);
            }
        }
        throw new AssertionError("no parameters in " + vhdx);
    }

    /** By its geometry of cylinders and heads such a disk is smaller than it is. */
    @Test
    void theEndOfAVhdIsNotRoundedAway() throws Exception {
        Path image = image("d.vhd", "vpc", "force_size=on");
        byte[] bytes = Files.readAllBytes(image);
        for (int footer : new int[] {0, bytes.length - 512}) {
            // Whoever made it is not on the list of programs that qemu-img knows.
            ByteBuffer fields = ByteBuffer.wrap(bytes, footer, 512).slice();
            fields.put(28, "vbox".getBytes(StandardCharsets.US_ASCII)).putInt(64, 0);
            int sum = 0;
            for (int i = 0; i < 512; i++) {
                sum += fields.get(i) & 0xff;
            }
            fields.putInt(64, ~sum);
        }
        Files.write(image, bytes);
        assertThat(imported(image, ImageFormat.VHD)).isEqualTo(disk);
    }

    @Test
    void theDiskOfAnOvaIsReadWhereItLies() throws Exception {
        image("disk one.vmdk", "vmdk", "subformat=streamOptimized");
        Files.writeString(folder.resolve("vm.ovf"), "<Envelope/>");
        Path ova = folder.resolve("vm.ova");
        String in = folder.toString();
        ClientTool.run("tar", "-cf", ova.toString(), "-C", in, "vm.ovf", "disk one.vmdk")
                .succeeded();
        assertThat(imported(ova, ImageFormat.OVA)).isEqualTo(disk);

        byte[] bytes = Files.readAllBytes(ova);
        Files.write(ova, Arrays.copyOf(bytes, bytes.length / 2));
        assertRefused(ErrorCode.MALFORMED, "not all there", ova, ImageFormat.OVA);

        Files.copy(folder.resolve("disk one.vmdk"), folder.resolve("two.vmdk"));
        ClientTool.run("tar", "-cf", ova.toString(), "-C", in, "disk one.vmdk", "two.vmdk")
                .succeeded();
        assertRefused(ErrorCode.INVALID_ARGUMENT, "several disks", ova, ImageFormat.OVA);

        // A text in the place of the disk could name any file of this host.
        Files.writeString(
                folder.resolve("evil.vmdk"),
                "# Disk DescriptorFile\ncreateType=\"monolithicFlat\"\nRW 2048 FLAT \"/etc/passwd\" 0\n"
                        + "#".repeat(1_000));
        ClientTool.run("tar", "-cf", ova.toString(), "-C", in, "evil.vmdk").succeeded();
        assertRefused(ErrorCode.INVALID_ARGUMENT, "not a whole disk", ova, ImageFormat.OVA);
    }

    @Test
    void holesOfAFileAreKnownWithoutReadingIt() throws Exception {
        Path sparse = folder.resolve("a:b sparse.raw");
        long sizeBytes = 64L << 30;
        try (RandomAccessFile file = new RandomAccessFile(sparse.toFile(), "rw")) {
            file.setLength(sizeBytes);
            file.seek(40L << 30);
            file.write(disk, 0, 1 << 20);
        }
        DataRuns runs = QemuImg.dataRuns(sparse, sizeBytes).orElseThrow();
        assertThat(runs.size()).isEqualTo(1);
        assertThat(runs.start(0)).isEqualTo(40L << 30);
        assertThat(runs.end(0)).isEqualTo((40L << 30) + (1 << 20));
    }
}
