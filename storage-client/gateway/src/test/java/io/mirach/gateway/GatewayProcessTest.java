package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.LoopConfig;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdLimits;
import io.mirach.nbd.client.NbdClient;
import io.mirach.nbd.client.NbdUriParts;
import io.mirach.nvme.NvmeLimits;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class GatewayProcessTest {
    @TempDir Path folder;
    private final FakeCluster cluster = new FakeCluster();
    private final EventLoops loops = EventLoops.start("clients", 1);
    private GatewayProcess gateway;

    @AfterEach
    void stop() {
        if (gateway != null) {
            gateway.close();
            assertThat(cluster.isClosed()).isTrue();
        }
        loops.close();
    }

    private Optional<NodeAddress> httpAddress = Optional.empty();

    private GatewayConfig config(String... listen) {
        return new GatewayConfig(
                "gw",
                List.of(new HttpEndpoint("127.0.0.1", 1)),
                List.of(listen).stream().map(NbdAddress::parse).toList(),
                folder.resolve("state"),
                true,
                NbdLimits.DEFAULT,
                GatewayConfig.DEFAULT_IO_TIMEOUT,
                new LoopConfig(1, LoopConfig.DEFAULT_BUSY_POLL),
                Duration.ofSeconds(5),
                List.of(),
                httpAddress,
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                NvmeLimits.WithoutSecret.LOCAL_ROOT,
                true);
    }

    private void start(String... listen) {
        gateway =
                GatewayProcess.start(
                        config(listen),
                        (config, host, secret, credentials, loops) ->
                                CompletableFuture.completedFuture(cluster));
    }

    @Test
    void itAnnouncesWhereItServesMetrics() {
        httpAddress = Optional.of(new NodeAddress("127.0.0.1", 0));
        start("tcp://127.0.0.1:0");
        await().until(() -> !cluster.announcements().isEmpty());
        assertThat(cluster.announcedHttp().orElseThrow()).matches("127\\.0\\.0\\.1:[1-9][0-9]*");
    }

    @Test
    void jmxShowsTheNetworkUntilTheGatewayEnds() throws JMException {
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        String metric = "mirach_stage_duration_seconds{node=\"n1\",stage=\"network\"}";
        ObjectName timer = new ObjectName("io.mirach:type=timers,name=" + ObjectName.quote(metric));
        start("tcp://127.0.0.1:0");
        gateway.showByJmx();
        cluster.answerPing("n1", 2_000_000);
        assertThat(beans.getAttribute(timer, "Count")).isEqualTo(1L);
        gateway.close();
        assertThat(beans.isRegistered(timer)).isFalse();
    }

    private NbdClient open(String export) throws InterruptedException {
        NbdUriParts uri = NbdUriParts.parse(gateway.addresses().get(0).uri() + "/" + export);
        NbdClient client = new NbdClient(uri, loops, Duration.ofSeconds(20));
        assertThat(client.sizeBytes()).isEqualTo(FakeCluster.SIZE_BYTES);
        return client;
    }

    @Test
    void itLeavesItsMarkOnlyOnceTheClusterListsIt() {
        cluster.setUnreachable(true);
        start("tcp://127.0.0.1:0");
        Path mark = GatewayJoin.registrationMark(folder.resolve("state"));
        await().during(Duration.ofMillis(300)).until(() -> !Files.exists(mark));
        cluster.setUnreachable(false);
        await().until(() -> Files.exists(mark));
    }

    @Test
    void itAnnouncesWhereItListens() {
        start("tcp://127.0.0.1:0", "unix://" + folder.resolve("nbd.sock"));
        await().until(() -> !cluster.announcements().isEmpty());
        Gateway announced = cluster.announcements().get(0);
        assertThat(announced.name()).isEqualTo("gw");
        assertThat(announced.nbdUris()).isEqualTo(gateway.nbdUris());
        assertThat(announced.nbdUris().get(0)).matches("nbd://127\\.0\\.0\\.1:[1-9][0-9]*");
        assertThat(announced.nbdUris().get(1))
                .isEqualTo("nbd+unix:///?socket=" + folder.resolve("nbd.sock"));
    }

    @Test
    void aClusterThatCannotBeToldDoesNotEndIt() throws InterruptedException {
        cluster.addVolume("alpha");
        start("tcp://127.0.0.1:0");
        try (NbdClient first = open("alpha")) {
            cluster.setUnreachable(true);
            int announced = cluster.announcements().size();
            // What is attached is served to further clients, too.
            try (NbdClient second = open("alpha")) {
                first.flush();
                second.flush();
            }
            cluster.setUnreachable(false);
            await().until(() -> cluster.announcements().size() > announced);
        }
    }

    @Test
    void shutdownEndsSessionsAndDetachesWhatTheyUsed() throws InterruptedException {
        cluster.addVolume("alpha");
        cluster.addVolume("beta");
        cluster.order("beta", "gw", Attachment.Mode.READ_WRITE);
        start("tcp://127.0.0.1:0");
        try (NbdClient client = open("alpha")) {
            gateway.close();
            assertThatThrownBy(client::flush)
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE));
        }
        assertThat(gateway.closedCleanly()).isTrue();
        assertThat(cluster.events())
                .containsExactlyInAnyOrder(
                        "attach beta READ_WRITE", "attach alpha READ_WRITE", "detach alpha");
    }

    @Test
    void anAddressInUseFailsTheStartAndReleasesEverything() throws IOException {
        try (java.net.ServerSocket taken =
                new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress())) {
            String address = "tcp://127.0.0.1:" + taken.getLocalPort();
            assertThatThrownBy(() -> start("tcp://127.0.0.1:0", address))
                    .isInstanceOf(MirachException.class)
                    .hasMessageContaining("cannot listen on " + address);
        }
        assertThat(cluster.isClosed()).isTrue();
        try (StateDir free = StateDir.open(folder.resolve("state"))) {
            assertThat(free.ownerSecret()).isNotEmpty();
        }
    }

    @Test
    void aClusterThatDoesNotAnswerFailsTheStart() {
        MirachException unreachable =
                new MirachException(ErrorCode.UNREACHABLE, "no endpoint answers");
        assertThatThrownBy(
                        () ->
                                GatewayProcess.start(
                                        config("tcp://127.0.0.1:0"),
                                        (config, host, secret, credentials, loops) ->
                                                CompletableFuture.failedFuture(unreachable)))
                .isSameAs(unreachable);
        try (StateDir free = StateDir.open(folder.resolve("state"))) {
            assertThat(free.ownerSecret()).isNotEmpty();
        }
    }
}
