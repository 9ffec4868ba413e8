package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.client.transport.EventLoops;
import io.mirach.testing.ClientTool;
import io.mirach.testing.SparseVolume;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client's host loses power: nothing ever comes from it again, not even the end of its TCP. */
class SilentHostIT {
    private static final String HOST = "mirach-" + ProcessHandle.current().pid();
    private static final String LINK = "mv" + ProcessHandle.current().pid();
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(5);

    private final SparseVolume volume = new SparseVolume("disk", 1 << 20);
    private final FixedCatalog catalog = new FixedCatalog(volume);
    private final EventLoops loops = EventLoops.start("nbd", 1);

    @AfterEach
    void stop() throws Exception {
        loops.close();
        if (ClientTool.isInstalled("ip")) {
            ClientTool.run("ip", "netns", "del", HOST);
        }
    }

    private static void run(String command) throws IOException, InterruptedException {
        ClientTool.run(List.of(command.split(" "))).succeeded();
    }

    @Test
    void itsVolumeIsFreeSoonAfter() throws Exception {
        for (String tool : List.of("ip", "iptables", "qemu-io")) {
            ClientTool.require(tool);
        }
        assumeTrue("root".equals(System.getProperty("user.name")), "only root makes hosts");
        // A network of this test's own.
        int part = (int) (ProcessHandle.current().pid() % 16_000);
        String net = "10.213." + part / 64 + "." + part % 64 * 4;
        String ours = net.substring(0, net.lastIndexOf('.') + 1) + (part % 64 * 4 + 1);
        String theirs = net.substring(0, net.lastIndexOf('.') + 1) + (part % 64 * 4 + 2);
        run("ip netns add " + HOST);
        run("ip link add " + LINK + " type veth peer name eth0 netns " + HOST);
        run("ip addr add " + ours + "/30 dev " + LINK);
        run("ip link set " + LINK + " up");
        run("ip -n " + HOST + " addr add " + theirs + "/30 dev eth0");
        run("ip -n " + HOST + " link set eth0 up");

        NbdLimits defaults = NbdLimits.DEFAULT;
        NbdLimits limits =
                new NbdLimits(
                        defaults.maxConnections(),
                        defaults.maxOptions(),
                        defaults.maxOptionBytes(),
                        defaults.handshakeTimeout(),
                        defaults.maxInFlightRequests(),
                        defaults.maxInFlightBytes(),
                        defaults.memoryBytes(),
                        defaults.stallTimeout(),
                        PEER_TIMEOUT);
        NbdServer server = new NbdServer(catalog, limits, loops);
        NbdAddress address = server.listen(new NbdAddress.Tcp(ours, 0));
        Process client =
                new ProcessBuilder(
                                "ip",
                                "netns",
                                "exec",
                                HOST,
                                "qemu-io",
                                "-f",
                                "raw",
                                address.uri() + "/disk")
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
        try (Writer commands = client.outputWriter(StandardCharsets.US_ASCII)) {
            commands.write("write -P 7 0 4096\n");
            commands.flush();
            await().until(() -> volume.allocatedBlocks() == 1);
            assertThat(catalog.holds()).hasSize(1);
            run("ip netns exec " + HOST + " iptables -A INPUT -j DROP");
            run("ip netns exec " + HOST + " iptables -A OUTPUT -j DROP");
            await().atMost(PEER_TIMEOUT.multipliedBy(4)).until(() -> catalog.holds().isEmpty());
        } finally {
            client.destroyForcibly().waitFor();
            server.close(Duration.ofSeconds(5)).join();
        }
    }
}
