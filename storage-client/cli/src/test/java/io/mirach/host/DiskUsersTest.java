package io.mirach.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskUsersTest {
    private FakeMachine machine;

    @BeforeEach
    void aDiskBesideOneThatIsInUse(@TempDir Path root) throws IOException {
        machine = new FakeMachine(root, UUID.randomUUID());
        machine.put("/sys/block/nvme1n1/dev", "259:3");
        machine.put("/sys/block/nvme1n1/nvme1n1p2/dev", "259:4");
        machine.put("/proc/1/mountinfo", "20 1 259:30 / / rw shared:1 - ext4 /dev/nvme1n11 rw");
        machine.put("/sys/fs/ext4/nvme1n11/errors_count", "0");
        machine.link("/proc/1/fd/3", Path.of("/dev/nvme1n11"));
    }

    private List<String> users() {
        return new DiskUsers(machine, "nvme1n1").all();
    }

    @Test
    void neitherAnotherDiskNorUdevCounts() throws IOException {
        machine.put("/proc/9/comm", "(udev-worker)");
        machine.link("/proc/9/fd/5", Path.of("/dev/nvme1n1"));
        assertThat(users()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "/proc/7/mountinfo, 9 1 259:3 / /a rw - ext4 /dev/other rw, mounted at /a",
        "/proc/7/mountinfo, 9 1 259:4 / /b rw shared:2 master:1 - xfs x rw, mounted at /b",
        "/proc/7/mountinfo, 9 1 0:44 / /c rw shared:2 - btrfs /dev/nvme1n1p2 rw, mounted at /c",
        "/sys/fs/xfs/nvme1n1/stats, 0, a file system on nvme1n1 is active",
        "/sys/fs/btrfs/1234/devices/nvme1n1p2, 0, a file system on nvme1n1p2 is active",
        "/sys/block/nvme1n1/holders/md0, 0, held by md0",
        "/sys/block/nvme1n1/nvme1n1p2/holders/dm-3, 0, held by dm-3",
        "/sys/block/loop4/loop/backing_file, /dev/nvme1n1, held by loop4",
        "/proc/swaps, /dev/nvme1n1p2   partition 1024 0 -2, used as swap"
    })
    void theKernelsUsersAreNamed(String file, String text, String user) {
        machine.put(file, text);
        assertThat(users()).containsExactly(user);
    }

    @Test
    void aClaimThatNoTableShowsCounts() {
        machine.claimed.add(machine.file("/dev/nvme1n1"));
        assertThat(users()).singleElement().asString().contains("ZFS");
    }

    @Test
    void aProcessWithAnOpenPartitionIsNamed() throws IOException {
        machine.put("/proc/42/comm", "qemu");
        machine.link("/proc/42/fd/17", Path.of("/dev/nvme1n1p2"));
        assertThat(users()).containsExactly("open in process 42 (qemu)");
    }
}
