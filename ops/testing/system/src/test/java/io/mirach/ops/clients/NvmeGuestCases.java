package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Guest;
import io.mirach.ops.chaos.workload.nvme.DiskChecks;
import io.mirach.ops.chaos.workload.nvme.GuestLoad;
import io.mirach.ops.chaos.workload.nvme.HostDisk;
import io.mirach.ops.chaos.workload.nvme.HostPath;
import io.mirach.ops.chaos.workload.nvme.LateWrites;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real Linux has a volume as its disk, by NVMe/TCP with digests and two paths. Each step fails
 * with what the guest saw. The long runs are {@code ops/testing/chaos/run --workload nvme-newest}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class NvmeGuestCases {
    private static Cluster cluster;
    private static HostDisk disk;

    @BeforeAll
    static void boot() {
        Optional<String> missing = Guest.unavailable(Guest.NEWEST);
        assumeTrue(missing.isEmpty(), missing.orElse(""));
        cluster = SharedCluster.get().processes();
        disk = new HostDisk(cluster, Guest.NEWEST);
    }

    @Test
    @Order(1)
    void linuxUsesItsDiskOutlivesAGatewayAndIsFenced() throws Exception {
        disk.start();

        DiskChecks checks = new DiskChecks(disk);
        checks.forgetWarnings();
        checks.fileSystem("ext4");
        checks.discard();
        checks.resize();
        checks.identity();
        checks.noWarnings();

        GuestLoad load = new GuestLoad(disk);
        HostPath first = disk.holder();
        load.start();
        first.gateway().kill();
        load.finish();
        assertThat(disk.holder()).isEqualTo(disk.otherThan(first));
        first.gateway().start();
        disk.awaitServing(disk.paths());

        new LateWrites(disk).afterWithdrawal();
    }

    @Test
    @Order(2)
    void onlyTheRightSecretConnectsAndDiscovers(@TempDir Path folder) throws Exception {
        disk.guest().run("nvme disconnect-all; dmesg -c");
        disk.paths().forEach(path -> path.gateway().kill());
        new NvmeAuthentication(cluster, disk.guest(), folder).check();
    }
}
