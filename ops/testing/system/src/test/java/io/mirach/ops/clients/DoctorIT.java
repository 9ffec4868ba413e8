package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mirach doctor} on one host, a real node on another, and a switch between them. */
class DoctorIT {
    private static final String PREFIX = "mirach-doctor-" + ProcessHandle.current().pid() + "-";
    private static final List<String> HOSTS = List.of("near", "far", "switch");
    private static final String NODE = "192.0.2.2";
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @TempDir Path folder;

    @BeforeEach
    void connectHosts() {
        RealClient.require("ip", "iptables", "curl", "cc");
        RealClient.requireRoot();
        HOSTS.forEach(host -> Command.of("ip", "netns", "add", PREFIX + host).run(LIMIT));
        run("switch", "ip link add br0 up type bridge");
        for (String host : List.of("near", "far")) {
            run(
                    "switch",
                    "ip link add " + host + " type veth peer name eth0 netns " + PREFIX + host);
            run("switch", "ip link set " + host + " master br0 up");
            run(host, "ip link set lo up");
            run(host, "ip link set eth0 up");
        }
        run("near", "ip address add 192.0.2.1/24 dev eth0");
        run("far", "ip address add " + NODE + "/24 dev eth0");
    }

    @AfterEach
    void removeHosts() {
        HOSTS.stream()
                .filter(host -> Files.exists(Path.of("/run/netns", PREFIX + host)))
                .forEach(host -> Command.of("ip", "netns", "del", PREFIX + host).run(LIMIT));
    }

    private static Command on(String host, String... words) {
        return Command.of(
                        Stream.concat(
                                        Stream.of("ip", "netns", "exec", PREFIX + host),
                                        Stream.of(words))
                                .toList())
                .env("MIRACH_JAVA_OPTS", TestCluster.QUICK_START);
    }

    private static void run(String host, String line) {
        on(host, line.split(" ", -1)).run(LIMIT);
    }

    private static String launcher() {
        return Path.of(System.getProperty("mirach.home"), "bin", "mirach").toString();
    }

    private static Command doctor() {
        return on("near", launcher(), "doctor", "--peer", NODE);
    }

    /** Only those about the node: the others depend on the machine that runs the test. */
    private static List<String> problems(Command doctor, int exitCode) {
        Command.Result result = doctor.start().end(LIMIT);
        assertThat(result.exitCode()).as(result.output()).isEqualTo(exitCode);
        assertThat(result.output()).contains("PORTS", "MTU", "CLOCK");
        return result.output()
                .lines()
                .filter(line -> line.matches("(WARN|ERROR).*") && line.contains(NODE))
                .map(line -> line.replaceAll(" +", " "))
                .toList();
    }

    @Test
    void itNamesEachFaultAndNothingElse() throws IOException, InterruptedException {
        Path config =
                Files.writeString(
                        folder.resolve("node.yaml"),
                        """
                name: far
                data-dirs: [%1$s/disk]
                http-address: %2$s:7480
                native-address: %2$s:7481
                raft-address: %2$s:7482
                """
                                .formatted(folder, NODE));
        Command.Running node =
                on("far", launcher(), "node", "start", "--config", config.toString()).start();
        try {
            await().atMost(LIMIT)
                    .until(
                            () ->
                                    on(
                                                            "near",
                                                            "curl",
                                                            "-sf",
                                                            "--noproxy",
                                                            "*",
                                                            NODE + ":7480/healthz")
                                                    .start()
                                                    .end(LIMIT)
                                                    .exitCode()
                                            == 0);
            assertThat(problems(doctor(), 0)).isEmpty();
            aWrongClock();
            aWrongMtu();
            aBlockedPort();
        } finally {
            node.close();
            node.process().waitFor();
        }
    }

    private void aWrongClock() throws IOException {
        String library = folder.resolve("wall-clock.so").toString();
        String source =
                TestCluster.projectDir().resolve("ops/testing/chaos/wall-clock.c").toString();
        Command.of("cc", "-shared", "-fPIC", "-o", library, source, "-ldl").run(LIMIT);
        Path offset =
                Files.write(
                        folder.resolve("offset"),
                        ByteBuffer.allocate(Long.BYTES)
                                .order(ByteOrder.nativeOrder())
                                .putLong(-128)
                                .array());
        assertThat(
                        problems(
                                doctor().env("LD_PRELOAD", library)
                                        .env("WALL_CLOCK_OFFSET", offset.toString()),
                                0))
                .singleElement()
                .asString()
                .matches("WARN CLOCK .* 12\\d s behind that node's");
    }

    private void aWrongMtu() {
        run("far", "ip link set eth0 mtu 9000");
        assertThat(problems(doctor(), 0))
                .singleElement()
                .asString()
                .matches("WARN MTU .* 1500 on this machine and 9000 on that node");

        run("near", "ip link set eth0 mtu 9000");
        assertThat(problems(doctor(), 6))
                .singleElement()
                .asString()
                .matches("ERROR MTU .* 9000 bytes are lost.*");

        // The next case shows that jumbo frames pass now.
        run("switch", "ip link set near mtu 9000");
        run("switch", "ip link set far mtu 9000");
    }

    private void aBlockedPort() {
        run("far", "iptables -w -A INPUT -p tcp --dport 7482 -j DROP");
        assertThat(problems(doctor(), 0))
                .singleElement()
                .asString()
                .matches("WARN PORTS .* cannot reach " + NODE + ":7482: the connection timed out");
    }
}
