package io.mirach.ops.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What sysfs says of disks that a test cannot have. */
class BlockDeviceTest {
    @TempDir Path sys;

    private void write(String file, String text) throws IOException {
        Files.createDirectories(sys.resolve(file).getParent());
        Files.writeString(sys.resolve(file), text);
    }

    private BlockDevice device(String folder) {
        Path path = sys.resolve(folder);
        return new BlockDevice(Path.of("/dev").resolve(path.getFileName()), path, 1L << 40, "1");
    }

    @Test
    void aDeviceIsDescribedWithItsModelAndSerialNumber() throws IOException {
        write("nvme0n1/device/model", "Acme 9000   \n");
        write("nvme0n1/device/serial", "S4\u001b12  \n");
        write("sda/device/vpd_pg80", "\0x\0 ZA77");
        write("sda/sda1/partition", "1");

        assertThat(device("nvme0n1").described())
                .endsWith(", model Acme 9000, serial number S412)");
        assertThat(device("sda/sda1").described()).endsWith(", serial number ZA77)");
        device("nvme0n1").requireNoVolume();
    }

    @Test
    void aMappedVolumeIsNoDiskAndNeitherIsWhatItHolds() throws IOException {
        write("nvme1n1/device/model", "Mirach vm1   \n");
        write("nvme1n1/nvme1n1p1/partition", "1");
        Files.createSymbolicLink(
                Files.createDirectories(sys.resolve("dm-0/slaves")).resolve("nvme1n1p1"),
                sys.resolve("nvme1n1/nvme1n1p1"));

        for (String name : new String[] {"nvme1n1", "nvme1n1/nvme1n1p1", "dm-0"}) {
            assertThatThrownBy(device(name)::requireNoVolume).hasMessageContaining("Mirach volume");
        }
    }
}
