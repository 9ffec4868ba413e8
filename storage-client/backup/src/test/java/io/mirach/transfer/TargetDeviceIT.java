package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.ClientTool;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.Unpooled;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a loop device, which only root can have. */
class TargetDeviceIT {
    private static final int DEVICE_BYTES = 4 << 20;

    @TempDir Path folder;

    private Path device = Path.of("");

    @BeforeEach
    void attach() throws Exception {
        ClientTool.require("losetup");
        assumeTrue(Files.isWritable(Path.of("/dev/loop-control")), "this is not run by root");
        byte[] old = new byte[DEVICE_BYTES];
        Arrays.fill(old, (byte) 1);
        Path file = Files.write(folder.resolve("device"), old);
        ClientTool.Outcome made = ClientTool.run("losetup", "-f", "--show", file.toString());
        assumeTrue(made.exitCode() == 0, "no loop device can be had: " + made.output());
        device = Path.of(made.output().strip());
    }

    @AfterEach
    void detach() throws Exception {
        if (!device.toString().isEmpty()) {
            ClientTool.run("losetup", "-d", device.toString()).succeeded();
        }
    }

    private String export(int volumeBytes, boolean force) throws Exception {
        SparseVolume volume = new SparseVolume("disk", volumeBytes);
        volume.write(Block.BYTES, Unpooled.wrappedBuffer(new byte[] {7}));
        try (ExportTarget target =
                ExportTarget.open(device.toString(), force, new PrintWriter(new StringWriter()))) {
            target.expect(volumeBytes);
            RawExport.write(volume, volumeBytes, target.image(), done -> {});
            return target.finish(volumeBytes);
        }
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable export) {
        assertThatThrownBy(export)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    @Test
    void whatWasBelowAHoleIsGoneAndWhatIsBehindTheVolumeStays() throws Exception {
        assertRefused(ErrorCode.CONFLICT, () -> export(3 << 20, false));
        assertThat(export(3 << 20, true)).contains("the last 1048576 bytes");
        byte[] expected = new byte[DEVICE_BYTES];
        expected[Block.BYTES] = 7;
        Arrays.fill(expected, 3 << 20, DEVICE_BYTES, (byte) 1);
        assertThat(Files.readAllBytes(device)).isEqualTo(expected);
    }

    @Test
    void aDeviceThatIsTooSmallStaysAsItIs() throws Exception {
        assertRefused(ErrorCode.NO_SPACE, () -> export(DEVICE_BYTES + Block.BYTES, true));
        assertThat(Files.readAllBytes(device)).containsOnly(1);
    }

    @Test
    void aMountedDeviceStaysAsItIs() throws Exception {
        ClientTool.run("mkfs.ext4", "-q", device.toString()).succeeded();
        Path mount = Files.createDirectory(folder.resolve("mount"));
        ClientTool.run("mount", device.toString(), mount.toString()).succeeded();
        try {
            assertRefused(ErrorCode.CONFLICT, () -> export(3 << 20, true));
        } finally {
            ClientTool.run("umount", mount.toString()).succeeded();
        }
    }
}
