package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.ReservationsView.RegistrantView;
import io.mirach.host.HostIdentity;
import io.mirach.host.NvmeHost;
import io.mirach.model.Attachment;
import io.mirach.model.NvmeAddress;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.Guest;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Two Linux hosts at two gateways: a volume migrates between them, and reservations fence them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NvmeHostsIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String DISK = "/dev/nvme0n1";
    private static final String FIO =
            "fio --name=w --thread --direct=1 --ioengine=libaio --iodepth=8 --size=1m --bs=32k --rw=write"
                    + " --verify=pattern --verify_fatal=1 --verify_state_save=0 --filename="
                    + DISK;

    @AutoClose private TestCluster closed;
    private Cluster cluster;
    private HostClient hosts;
    private Host one;
    private Host two;

    /** Its number is its key. */
    private final class Host {
        final int key;
        final Guest guest;
        final HostIdentity identity;
        final URI uri;
        final Gateway gateway;

        Host(int key, Guest guest) {
            this.key = key;
            this.guest = guest;
            identity = new HostIdentity("nqn.host" + key, new UUID(1, key));
            uri = URI.create("nvme://" + cluster.network().nativeAddress(3 + key));
            gateway = cluster.newGateway("gateway-" + key, 3 + key, uri);
            gateway.start();
        }

        HostOrderRequest request(Attachment.Mode mode) {
            return new HostOrderRequest(
                    identity.nqn(), List.of(gateway.name()), mode, List.of(), false);
        }

        void share(String volume) throws InterruptedException {
            connect(hosts.order(volume, request(Attachment.Mode.SHARED), PATIENCE));
        }

        void connect(HostOrderView order) throws InterruptedException {
            NvmeAddress address =
                    NvmeAddress.parse("nvme+plain://" + Guest.router(0) + ":" + uri.getPort());
            guest.run(
                    "echo %s >/dev/nvme-fabrics; until [ -b %s ]; do usleep 50000; done"
                            .formatted(
                                    NvmeHost.options(
                                            identity, order.subsystem(), address, Optional.empty()),
                                    DISK));
        }

        String nvme(String command, String options) throws InterruptedException {
            return guest.run("nvme %s %s %s 2>&1 || true".formatted(command, DISK, options));
        }

        void reserve(String command, String options) throws InterruptedException {
            assertThat(nvme("resv-" + command, "--crkey=" + key + " " + options))
                    .contains("success");
        }

        void register() throws InterruptedException {
            reserve("register", "--nrkey=" + key);
        }

        void fio(int pattern, String options) throws InterruptedException {
            guest.run("%s --verify_pattern=%d %s >/dev/null".formatted(FIO, pattern, options));
        }

        /** Returns once writes flow. They go on until one fails. */
        void startWriting() throws InterruptedException {
            guest.run(
                    "cd /tmp; rm -f ended; (%s --verify_pattern=255 --do_verify=0 --loops=1000000 || true; : >ended) >fio.out 2>&1 &"
                            .formatted(FIO));
            awaitWrites();
        }

        void awaitWrites() throws InterruptedException {
            String written = "$(awk '{print $5}' /sys/block/nvme0c0n1/stat)";
            guest.run(
                    "n=%s; until [ %s -gt $((n + 64)) ]; do test ! -e /tmp/ended; usleep 100000; done"
                            .formatted(written, written));
        }

        void awaitConflict() throws InterruptedException {
            // EBADE, which Linux makes of Reservation Conflict.
            assertThat(
                            guest.run(
                                    "until [ -e /tmp/ended ]; do usleep 100000; done; cat /tmp/fio.out"))
                    .contains("err=52");
        }
    }

    @BeforeAll
    void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
        Optional<String> missing = Guest.unavailable(Guest.NEWEST);
        assumeTrue(missing.isEmpty(), missing.orElse(""));
        closed = new TestCluster(folder);
        cluster = closed.processes();
        Guest first = cluster.newGuest(Guest.NEWEST);
        Guest second = cluster.newGuest(Guest.NEWEST);
        closed.form(true);
        one = new Host(1, first);
        two = new Host(2, second);
        hosts = new HostClient(cluster.admin());
        cluster.await("the gateways", () -> cluster.admin().gateways().size() == 2);
    }

    @AfterEach
    void disconnect() throws InterruptedException {
        for (Host host : List.of(one, two)) {
            host.guest.run(
                    "nvme disconnect-all; while [ -e %s ]; do usleep 50000; done".formatted(DISK));
        }
    }

    @Test
    @Order(1)
    void aMigratingHostKeepsWritingUntilTheDestinationDoes() throws Exception {
        cluster.createVolume("vm", 16 << 20, 64 << 10);
        one.share("vm");
        one.startWriting();

        two.connect(hosts.migrate("vm", two.request(Attachment.Mode.READ_WRITE), PATIENCE));
        two.fio(255, "--verify_only");
        one.awaitWrites();
        assertThat(hosts.all())
                .extracting(HostOrderView::mode)
                .containsExactly(Attachment.Mode.READ_WRITE, Attachment.Mode.READ_WRITE);

        two.fio(1, "");
        assertThat(hosts.all()).extracting(HostOrderView::host).containsExactly("nqn.host2");
        one.guest.run("until [ -e /tmp/ended ]; do usleep 100000; done");
        two.fio(1, "--verify_only");
    }

    /** Last, because it kills a node. */
    @Test
    @Order(2)
    void noWriteOfAPreemptedHostLands() throws Exception {
        cluster.createVolume("db", 16 << 20, 64 << 10);
        for (Host host : List.of(one, two)) {
            host.share("db");
            host.register();
        }

        preemptForExclusiveAccess(one, two);
        preemptAmidFailures(two, one);
    }

    private void preemptForExclusiveAccess(Host winner, Host loser) throws InterruptedException {
        loser.reserve("acquire", "--rtype=1");
        assertThat(winner.nvme("write-zeroes", "")).contains("Reservation Conflict");
        loser.startWriting();
        winner.reserve("acquire", "--racqa=1 --rtype=2 --prkey=" + loser.key);
        winner.fio(1, "");
        loser.awaitConflict();

        assertThat(loser.nvme("read", "--data-size=512")).contains("Reservation Conflict");
        // Registration Preempted, for which Debian 12's nvme-cli prints a wrong name.
        assertThat(loser.nvme("resv-notif-log", "")).containsPattern("Page Type\\s*: 1 ");
        assertThat(loser.nvme("resv-report", "--eds --numd=255").replace(" ", ""))
                .contains("gen:3", "rtype:2", "regctl:1", "rcsts:1", "rkey:1", "ptpls:1");
        loser.register();
        winner.reserve("release", "--rtype=2");
        loser.fio(1, "--verify_only");
    }

    private void preemptAmidFailures(Host winner, Host loser) throws InterruptedException {
        loser.reserve("acquire", "--rtype=3");
        loser.startWriting();
        String name = cluster.admin().status().metaLeader().orElseThrow();
        ClusterNode leader =
                cluster.nodes().stream()
                        .filter(node -> node.name().equals(name))
                        .findFirst()
                        .orElseThrow();
        loser.gateway.pause();
        leader.kill();
        winner.reserve("acquire", "--racqa=2 --rtype=3 --prkey=" + loser.key);
        winner.fio(2, "");
        loser.gateway.resume();
        loser.awaitConflict();
        assertThat(cluster.admin().volume("db").reservations().orElseThrow().registrants())
                .containsExactly(new RegistrantView("nqn.host2", "0x2", true));

        loser.gateway.kill();
        loser.gateway.start();
        loser.fio(2, "--verify_only");
        assertThat(loser.nvme("dsm", "--ad --slbs=0 --blocks=8")).contains("Reservation Conflict");
        loser.register();
        winner.fio(2, "--verify_only");
        loser.fio(3, "");
    }
}
