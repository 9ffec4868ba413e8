package io.mirach.ops.csi.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.ops.clients.RealClient;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.wire.VolumeCapability;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With the kernel's loop devices, of which one stands for a volume's disk. */
@Tag("slow")
class LoopDevicesTest {
    @TempDir Path folder;

    /** Linux frees a detached loop device at its last close, and gives it to the next volume. */
    @Test
    void aReaderNeverGetsTheLoopDeviceOfOneThatIsLeaving()
            throws IOException, InterruptedException {
        RealClient.require("losetup");
        RealClient.requireRoot();
        Path file = Files.write(folder.resolve("volume"), new byte[1 << 20]);
        String device = Program.run("losetup", "--find", "--show", file.toString());
        Disk disk = new Disk(Path.of(device).getFileName().toString());
        List<Disk> given = new ArrayList<>();
        List<InputStream> readers = new ArrayList<>();
        try {
            // Several, since sysfs lists them in no particular order.
            for (int pod = 0; pod < 4; pod++) {
                Disk loop = disk.makeReadOnlyLoop();
                given.add(loop);
                readers.add(Files.newInputStream(loop.file()));
                loop.detachLoop();
            }
            assertThat(given).doesNotHaveDuplicates().allMatch(Disk::isReadOnly);
        } finally {
            for (Disk loop : disk.loops()) {
                loop.detachLoop();
            }
            for (InputStream reader : readers) {
                reader.close();
            }
            disk.detachLoop();
        }
    }

    @Test
    void ext4WithItsErrorFlagIsCheckedAndMounted() throws IOException, InterruptedException {
        RealClient.require("losetup");
        RealClient.requireRoot();
        Path file = Files.write(folder.resolve("volume"), new byte[16 << 20]);
        Path point = Files.createDirectory(folder.resolve("point"));
        String device = Program.run("losetup", "--find", "--show", file.toString());
        Disk disk = new Disk(Path.of(device).getFileName().toString());
        Access access = new Access(false, VolumeCapability.Mode.SINGLE_NODE_WRITER, "", List.of());
        try {
            disk.mount(point, access);
            Files.writeString(point.resolve("file"), "kept");
            Program.run("umount", point.toString());
            Program.run("debugfs", "-w", "-R", "ssv state 3", device);
            assertThat(Program.run("dumpe2fs", "-h", device)).contains("with errors");

            disk.mount(point, access);

            assertThat(Program.run("dumpe2fs", "-h", device)).doesNotContain("with errors");
            assertThat(point.resolve("file")).hasContent("kept");

            // A compatible feature that e2fsck does not know.
            Program.run("umount", point.toString());
            Program.run("debugfs", "-w", "-R", "feature FEATURE_C30", device);
            assertThat(Program.attempt("e2fsck", "-p", device).output()).contains("FEATURE_C30");
            disk.mount(point, access);
            assertThat(point.resolve("file")).hasContent("kept");
        } finally {
            Program.attempt("umount", point.toString());
            disk.detachLoop();
        }
    }
}
