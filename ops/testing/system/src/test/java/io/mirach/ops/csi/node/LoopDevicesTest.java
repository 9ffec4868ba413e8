package io.mirach.ops.csi.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.ops.clients.RealClient;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.wire.VolumeCapability;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With the kernel's loop devices, of which one stands for a volume's disk. */
@Tag("slow")
class LoopDevicesTest {
    private static final UUID NAMESPACE = new UUID(1, 2);

    @TempDir Path folder;
    private Path point;
    private Disk disk;

    /** Linux frees a detached loop device at its last close, and gives it to the next volume. */
    @Test
    void aReaderNeverGetsTheLoopDeviceOfOneThatIsLeaving()
            throws IOException, InterruptedException {
        attach();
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
        }
    }

    @Test
    void ext4WithItsErrorFlagIsCheckedAndMounted() throws IOException, InterruptedException {
        makeWithAFile();
        debugfs("ssv state 3");
        assertThat(Program.run("dumpe2fs", "-h", device())).contains("with errors");

        mount(true);

        assertThat(Program.run("dumpe2fs", "-h", device())).doesNotContain("with errors");
        assertThat(point.resolve("file")).hasContent("kept");
    }

    @Test
    void anUnknownFeatureSkipsTheCheck() throws IOException, InterruptedException {
        makeWithAFile();
        debugfs("feature FEATURE_C30");
        assertThat(Program.attempt("e2fsck", "-p", device()).output()).contains("FEATURE_C30");
        mount(true);
        assertThat(point.resolve("file")).hasContent("kept");
    }

    @Test
    void anAbortedCheckMountsNothing() throws IOException, InterruptedException {
        makeWithAFile();
        debugfs("ssv first_data_block 7");
        assertThat(Program.attempt("e2fsck", "-p", device()).exitCode()).isIn(8, 12);
        assertThatThrownBy(() -> mount(true)).hasMessageContaining("manual repair");
    }

    @Test
    void aUsedVolumeThatHasLostItsFirstExtentIsLeftAsItIs()
            throws IOException, InterruptedException {
        makeWithAFile();
        zeroFirstBlocks(1024);
        byte[] before = Files.readAllBytes(disk.file());

        assertThatThrownBy(() -> mount(true)).hasMessageContaining("not formatted again");

        assertThat(Arrays.mismatch(Files.readAllBytes(disk.file()), before)).isEqualTo(-1);
    }

    @Test
    void anInterruptedMkfsIsRepeatedUntilTheFirstMount() throws IOException, InterruptedException {
        attach();
        new FormatMark(disk, new UUID(3, 4)).set();
        assertThatThrownBy(() -> mount(true)).hasMessageContaining("not formatted again");

        // All of mkfs, which leaves the mark alone, but for its last write.
        FormatMark mark = new FormatMark(disk, NAMESPACE);
        mark.set();
        Program.run("mkfs.ext4", "-q", "-E", "nodiscard", device());
        zeroFirstBlocks(1);
        mount(true);
        unmount();
        assertThat(mark.isSet()).isFalse();

        // The plug-in was killed between mkfs and mount.
        mark.set();
        mount(true);
        unmount();
        zeroFirstBlocks(1024);
        assertThatThrownBy(() -> mount(true)).hasMessageContaining("not formatted again");
    }

    private void attach() throws IOException, InterruptedException {
        RealClient.require("losetup");
        RealClient.requireRoot();
        Path file = Files.write(folder.resolve("volume"), new byte[16 << 20]);
        point = Files.createDirectory(folder.resolve("point"));
        String device = Program.run("losetup", "--find", "--show", file.toString());
        disk = new Disk(Path.of(device).getFileName().toString());
    }

    @AfterEach
    void detach() throws IOException, InterruptedException {
        if (disk != null) {
            Program.attempt("umount", point.toString());
            disk.detachLoop();
        }
    }

    private void makeWithAFile() throws IOException, InterruptedException {
        attach();
        mount(false);
        Files.writeString(point.resolve("file"), "kept");
        unmount();
    }

    private void mount(boolean used) throws IOException, InterruptedException {
        Access access = new Access(false, VolumeCapability.Mode.SINGLE_NODE_WRITER, "", List.of());
        disk.mount(point, access, NAMESPACE, used);
    }

    /** Also in the mount namespaces that other processes have made meanwhile. */
    private void unmount() throws IOException, InterruptedException {
        Program.run("umount", point.toString());
        Files.delete(point);
        Files.createDirectory(point);
    }

    private String device() {
        return disk.file().toString();
    }

    private void debugfs(String request) throws IOException, InterruptedException {
        Program.run("debugfs", "-w", "-R", request, device());
    }

    private void zeroFirstBlocks(int count) throws IOException, InterruptedException {
        Program.run(
                "dd", "if=/dev/zero", "of=" + device(), "bs=4096", "count=" + count, "conv=fsync");
    }
}
