package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Equipment;
import io.mirach.ops.chaos.cluster.Guest;
import io.mirach.ops.chaos.cluster.LoopbackNetwork;
import io.mirach.ops.chaos.workload.nvme.DiskChecks;
import io.mirach.ops.chaos.workload.nvme.GuestLoad;
import io.mirach.ops.chaos.workload.nvme.HostDisk;
import io.mirach.ops.chaos.workload.nvme.HostPath;
import io.mirach.ops.chaos.workload.nvme.LateWrites;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real Linux has a volume as its disk, by NVMe/TCP with digests and two paths. Each step fails
 * with what the guest saw. The long runs are {@code ops/chaos/run --workload nvme-newest}.
 */
class NvmeGuestIT {
    private static final int NODES = 3;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    @Test
    void linuxUsesItsDiskOutlivesAGatewayAndIsFenced() throws Exception {
        Optional<String> missing = Guest.unavailable(Guest.NEWEST);
        assumeTrue(missing.isEmpty(), missing.orElse(""));
        Path launcher = Path.of(System.getProperty("mirach.home"), "bin", "mirach");
        try (Cluster cluster =
                new Cluster(
                        new LoopbackNetwork(NODES + Guest.CARDS, "not needed"),
                        NODES,
                        3,
                        Equipment.build(launcher, folder, Set.of()),
                        CliClock.system())) {
            cluster.start();
            HostDisk disk = new HostDisk(cluster, Guest.NEWEST);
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
    }
}
