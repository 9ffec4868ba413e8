package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.host.HostIdentity;
import io.mirach.host.NvmeHost;
import io.mirach.model.Attachment;
import io.mirach.model.NvmeAddress;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.Guest;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A volume migrates between two Linux hosts, while the first keeps writing. */
class NvmeMigrationIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String DISK = "/dev/nvme0n1";
    private static final String FIO =
            "fio --name=w --thread --direct=1 --ioengine=libaio --iodepth=8 --size=1m --bs=32k --rw=write"
                    + " --verify=pattern --verify_fatal=1 --verify_state_save=0 --filename="
                    + DISK;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    private Cluster cluster;

    private final class Host {
        final Guest guest;
        final HostIdentity identity;
        final URI uri;
        final Gateway gateway;

        Host(int number, Guest guest) {
            this.guest = guest;
            identity = new HostIdentity("nqn.host" + number, new UUID(1, number));
            uri = URI.create("nvme://" + cluster.network().nativeAddress(3 + number));
            gateway = cluster.newGateway("gateway-" + number, 3 + number, uri);
            gateway.start();
        }

        HostOrderRequest request(Attachment.Mode mode) {
            return new HostOrderRequest(
                    identity.nqn(), List.of(gateway.name()), mode, List.of(), false);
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

        /** The writes go on until one fails. */
        void startWriting() throws InterruptedException {
            guest.run(
                    "(%s --verify_pattern=255 --do_verify=0 --loops=1000000 || true; : >/tmp/ended) >/tmp/fio.out 2>&1 &"
                            .formatted(FIO));
            awaitWrites();
        }

        void awaitWrites() throws InterruptedException {
            String written = "$(awk '{print $5}' /sys/block/nvme0c0n1/stat)";
            guest.run(
                    "n=%s; until [ %s -gt $((n + 64)) ]; do test ! -e /tmp/ended; usleep 100000; done"
                            .formatted(written, written));
        }
    }

    @Test
    void aSharedHostKeepsWritingUntilTheDestinationDoes() throws Exception {
        Optional<String> missing = Guest.unavailable(Guest.NEWEST);
        assumeTrue(missing.isEmpty(), missing.orElse(""));
        try (TestCluster closed = new TestCluster(folder)) {
            cluster = closed.processes();
            Guest first = cluster.newGuest(Guest.NEWEST);
            Guest second = cluster.newGuest(Guest.NEWEST);
            closed.form(true);
            Host source = new Host(1, first);
            Host destination = new Host(2, second);
            cluster.createVolume("db", 16 << 20, 64 << 10);
            cluster.await("the gateways", () -> cluster.admin().gateways().size() == 2);
            HostClient hosts = new HostClient(cluster.admin());
            source.connect(hosts.order("db", source.request(Attachment.Mode.SHARED), PATIENCE));
            source.startWriting();

            destination.connect(
                    hosts.migrate("db", destination.request(Attachment.Mode.READ_WRITE), PATIENCE));
            destination.guest.run(FIO + " --verify_pattern=255 --verify_only >/dev/null");
            source.awaitWrites();
            assertThat(hosts.all())
                    .extracting(HostOrderView::mode)
                    .containsExactly(Attachment.Mode.READ_WRITE, Attachment.Mode.READ_WRITE);

            destination.guest.run(FIO + " --verify_pattern=1 >/dev/null");
            assertThat(hosts.all()).extracting(HostOrderView::host).containsExactly("nqn.host2");
            source.guest.run("until [ -e /tmp/ended ]; do usleep 100000; done");
            destination.guest.run(FIO + " --verify_pattern=1 --verify_only >/dev/null");
        }
    }
}
