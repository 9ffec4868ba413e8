package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.admin.DiskView;
import io.mirach.admin.UsableSpace;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.command.ExitCode;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DiskCommandsTest extends CliOnFakeServer {
    private static final UUID ID = new UUID(1, 1);
    private static final String DISKS = "/v1/nodes/node-3/disks";

    static DiskView disk(UUID id, DiskView.State state, boolean draining, int replicas) {
        return new DiskView(
                "node-3",
                Optional.of(id),
                "/disks/4",
                "/dev/sdd",
                state,
                "",
                draining,
                replicas,
                0,
                Optional.empty(),
                1 << 30,
                0,
                0,
                "nvme",
                7 << 20,
                Optional.of(new UsableSpace(9 << 20, 7 << 20, 2 << 20)));
    }

    private CliRun drainUntil(DiskView last) {
        DiskView draining = disk(ID, DiskView.State.SERVING, true, 2);
        server.on("POST " + DISKS + "/" + ID + "/duty", draining)
                .on("GET " + DISKS, List.of(draining))
                .on("GET " + DISKS, List.of(draining))
                .on("GET " + DISKS, List.of(last));
        return run("disk", "drain", "node-3", "/dev/sdd");
    }

    @Test
    void drainWaitsUntilTheDiskIsEmpty() {
        CliRun run = drainUntil(disk(ID, DiskView.State.SERVING, true, 0));
        assertThat(run.err()).isEqualTo("2 replicas left, 0 moving\n");
        assertThat(run.out()).startsWith("disk /disks/4 (/dev/sdd) of node node-3 is empty");
    }

    @Test
    void drainFailsIfSomebodyCancelsIt() {
        assertThat(drainUntil(disk(ID, DiskView.State.SERVING, false, 1)).exitCode())
                .isEqualTo(ExitCode.REFUSED.number());
    }

    @Test
    void aPathThatFitsAFailedDiskAndItsSuccessorIsRefused() {
        server.on(
                "GET " + DISKS,
                List.of(
                        disk(ID, DiskView.State.FAILED, false, 0),
                        disk(new UUID(1, 2), DiskView.State.SERVING, false, 0)));
        assertThat(run("disk", "remove", "node-3", "/disks/4/").err()).contains("fits 2 disks");
        assertThat(run("disk", "remove", "node-3", "/disks/5").err()).contains("NO_SUCH_DISK");
        assertThat(run("disk", "remove", "node-3", ID.toString(), "--dry-run").exitCode()).isZero();
    }

    @Test
    void aRemovedDiskLeavesFstabOnlyIfNoOtherHasItsPath() {
        DiskView removed = disk(ID, DiskView.State.FAILED, false, 0);
        DiskView successor = disk(new UUID(1, 2), DiskView.State.SERVING, false, 0);
        AdminClient client = new AdminClient(List.of(server.endpoint()));
        server.on("GET " + DISKS, List.of(removed)).on("GET " + DISKS, List.of(removed, successor));

        assertThat(DiskCommands.Remove.hasSuccessor(removed, client)).isFalse();
        assertThat(DiskCommands.Remove.hasSuccessor(removed, client)).isTrue();
    }

    @Test
    void addFailsIfTheDiskDoesNotServe() {
        DiskView failed = disk(ID, DiskView.State.FAILED, false, 0);
        server.on("POST " + DISKS, failed).on("GET " + DISKS, List.of(failed));
        assertThat(run("disk", "add", "node-3", "/disks/4").err()).contains("CONFLICT", "FAILED");
        assertThat(run("disk", "add", "node-3", "disks/4").err())
                .contains("INVALID_ARGUMENT", "absolute");
    }

    @Test
    void addAndListTellTheClass() {
        DiskView added = disk(ID, DiskView.State.SERVING, false, 1);
        server.on("POST " + DISKS, added).on("GET " + DISKS, List.of(added));
        assertThat(run("disk", "add", "node-3", "/disks/4").out()).contains("with class nvme");
        assertThat(run("disk", "ls", "node-3").out()).containsPattern("7(.0)? ?MiB +2 MiB +nvme");
    }
}
