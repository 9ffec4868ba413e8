package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeviceStackTest {
    @TempDir Path sys;

    private DeviceStack device(String name, String mapperUuid, DeviceStack... below)
            throws IOException {
        Path slaves = Files.createDirectories(sys.toRealPath().resolve(name + "/slaves"));
        for (DeviceStack each : below) {
            Files.createSymbolicLink(slaves.resolve(each.sys().getFileName()), each.sys());
        }
        if (!mapperUuid.isEmpty()) {
            Path dm = Files.createDirectory(slaves.resolveSibling("dm"));
            Files.writeString(dm.resolve("uuid"), mapperUuid + "\n");
        }
        return new DeviceStack(slaves.getParent());
    }

    private static DeviceStack partition(DeviceStack disk) throws IOException {
        Path own = Files.createDirectory(disk.sys().resolve(disk.sys().getFileName() + "p1"));
        Files.writeString(own.resolve("partition"), "1\n");
        return new DeviceStack(own);
    }

    @Test
    void aDeviceIsEncryptedOnlyIfEveryWayDownPassesLuks() throws IOException {
        DeviceStack first = device("sda", "");
        DeviceStack second = device("sdb", "");
        DeviceStack luks = device("dm-0", "CRYPT-LUKS2-1234-a", partition(first));
        DeviceStack old = device("dm-1", "CRYPT-LUKS1-5678-b", second);
        DeviceStack halfMirror = device("md1", "", luks, second);

        assertThat(device("dm-2", "LVM-abc", luks).isEncrypted()).isTrue();
        assertThat(partition(device("md0", "", luks, old)).isEncrypted()).isTrue();
        assertThat(first.isEncrypted()).isFalse();
        assertThat(halfMirror.isEncrypted()).isFalse();
        assertThat(device("dm-3", "CRYPT-VERITY-1-c", second).isEncrypted()).isFalse();
        assertThat(halfMirror.disks()).containsExactlyInAnyOrder(first.sys(), second.sys());
    }

    @Test
    void aNoteCountsOnlyIfItIsTheIdOfAKey() throws IOException {
        Path point = sys.resolve("disk-1");
        assertThat(DirEncryption.recoveryKeyOf(point)).isEmpty();
        Files.writeString(DirEncryption.noteOf(point), "0123456789abcdef\n");
        assertThat(DirEncryption.recoveryKeyOf(point)).contains("0123456789abcdef");
        Files.writeString(DirEncryption.noteOf(point), "0123456789abcdef\u001b[2J\n");
        assertThat(DirEncryption.recoveryKeyOf(point)).isEmpty();
    }
}
