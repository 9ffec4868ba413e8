package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.nbd.NbdAddress;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the users of a gateway's host get at its TCP ports. */
class OtherUsersIT {
    private static final int STRANGER = 65_533;
    private static final int PROMETHEUS = 65_532;

    @TempDir Path folder;
    private final FakeCluster cluster = new FakeCluster();

    @BeforeEach
    void needsRootAndClients() throws IOException, InterruptedException {
        assumeTrue(
                as(
                                STRANGER,
                                "nbdinfo --version && qemu-io --version && curl --version && echo ready")
                        .endsWith("ready\n"),
                "needs root, nbdinfo, qemu-io and curl");
    }

    private static String as(int uid, String command) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "timeout 60 setpriv --reuid $0 --regid $0 --clear-groups sh -c \"$1\"",
                                String.valueOf(uid),
                                command)
                        .redirectErrorStream(true)
                        .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return said;
    }

    private GatewayProcess start(String settings) throws IOException {
        cluster.addVolume("alpha");
        Path file =
                Files.writeString(
                        folder.resolve("gateway.yaml"),
                        "endpoints: [127.0.0.1:1]\nauto-attach: true\nstate-dir: %s\n%s"
                                .formatted(folder.resolve("state"), settings));
        return GatewayProcess.start(
                GatewayConfigFile.read(file),
                (config, host, secret, credentials, loops) ->
                        CompletableFuture.completedFuture(cluster));
    }

    @Test
    void anotherUserNeitherListsNorOpensAVolumeAtAnyAddressOfTheHost() throws Exception {
        List<InetAddress> own =
                NetworkInterface.getByName("lo")
                        .inetAddresses()
                        .collect(Collectors.toCollection(ArrayList::new));
        NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .findFirst()
                .ifPresent(own::add);
        List<String> listen = new ArrayList<>();
        for (InetAddress address : own) {
            String ip = address.getHostAddress().replaceFirst("%.*", "");
            listen.add("'tcp://%s:0'".formatted(ip.contains(":") ? "[" + ip + "]" : ip));
        }
        try (GatewayProcess gateway = start("listen: " + listen)) {
            for (NbdAddress address : gateway.addresses()) {
                String list = "nbdinfo --list '" + address.uri() + "'";
                String open = "qemu-io -f raw -c length '" + address.uri() + "/alpha'";
                assertThat(as(0, list)).contains("alpha");
                assertThat(as(0, open)).doesNotContain("can't open").endsWith("iB\n");
                assertThat(as(STRANGER, list)).doesNotContain("alpha");
                assertThat(as(STRANGER, open))
                        .contains(
                                "can't open",
                                "user 65533 of this host is not in the gateway's group");
            }
        }
    }

    @Test
    void ofTheOtherUsersOnlyTheNamedOneReadsTheMetrics() throws Exception {
        GatewayProcess gateway =
                start(
                        "listen: tcp://127.0.0.1:0\nhttp-address: 127.0.0.1:0\nmetrics-user: '%d'"
                                .formatted(PROMETHEUS));
        try (gateway) {
            await().until(() -> !cluster.announcements().isEmpty());
            String get =
                    "curl --noproxy '*' -so /dev/null -w '%{http_code}' http://"
                            + cluster.announcedHttp().orElseThrow();
            assertThat(as(0, get + "/metrics")).isEqualTo("200");
            assertThat(as(PROMETHEUS, get + "/metrics")).isEqualTo("200");
            assertThat(as(STRANGER, get + "/metrics")).isEqualTo("403");
            assertThat(as(STRANGER, get + "/healthz")).isEqualTo("200");
        }
    }
}
