package io.mirach.ops.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.client.transport.NodeAddress;
import io.mirach.ops.doctor.Finding.Severity;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Faults of a real network are in {@code DoctorIT}. */
class DoctorTest {
    private static final long MIB = 1 << 20;
    private static final long GIB = 1 << 30;

    @TempDir Path folder;
    private final StringWriter out = new StringWriter();

    private static Limits limits(String unit, String slice) {
        Map<String, String> units =
                Map.of(
                        "mirach-node.service",
                        "Slice=system.slice\n" + unit,
                        "system.slice",
                        "Slice=\n" + slice);
        return Limits.of(
                "mirach-node",
                words -> Optional.of("LoadState=loaded\n" + units.get(words[words.length - 1])));
    }

    @Test
    void theLowestLimitOfAUnitAndItsSlicesCounts() {
        Report.of(
                        limits(
                                        "MemoryMax="
                                                + 512 * MIB
                                                + "\nMemoryHigh=infinity\nLimitNOFILE=1024",
                                        "MemoryMax=" + GIB)
                                .checkNode(12, 0))
                .requireNoError(new PrintWriter(out));
        assertThat(out.toString())
                .contains(
                        "MemoryMax of mirach-node.service allows 512 MiB",
                        "allows 1024 open files",
                        "systemctl edit mirach-node");

        List<Finding> tight =
                limits("MemoryMax=infinity\nLimitNOFILE=infinity", "MemoryMax=" + 100 * MIB)
                        .checkNode(1, 0);
        assertThat(tight)
                .extracting(Finding::severity)
                .containsExactly(Severity.ERROR, Severity.OK);
        assertThat(tight.get(0).detail()).contains("system.slice");
    }

    @Test
    void aNodeNeedsRoomBelowTheHostsLimitOfAsynchronousIo() throws IOException {
        AsyncIo node = new AsyncIo(16, 12, 8);
        assertThat(node.check(folder, false)).isEmpty();
        assertThat(node.check(AsyncIo.SETTINGS, false).get(0).detail())
                .contains(Files.readAllLines(AsyncIo.SETTINGS.resolve("aio-max-nr")).get(0));

        Files.writeString(folder.resolve("aio-max-nr"), "65536\n");
        assertThat(asyncIo(node, 40_000, false).severity()).isEqualTo(Severity.OK);
        assertThat(asyncIo(node, 50_000, true).severity()).isEqualTo(Severity.OK);
        assertThat(asyncIo(node, 65_000, true).severity()).isEqualTo(Severity.WARN);
        Finding crowded = asyncIo(node, 50_000, false);
        assertThat(crowded.severity()).isEqualTo(Severity.WARN);
        assertThat(crowded.detail()).endsWith("needs up to 24064");
        assertThat(crowded.remedy()).contains("fs.aio-max-nr = 1048576");
    }

    private Finding asyncIo(AsyncIo node, long used, boolean runs) throws IOException {
        Files.writeString(folder.resolve("aio-nr"), used + "\n");
        return node.check(folder, runs).get(0);
    }

    @Test
    void aSmallOrSlowTrialMachineGetsOnlyWarnings() {
        assertThat(
                        List.of(
                                DiskChecks.type(folder, "tmpfs"),
                                DiskChecks.type(folder, "overlay"),
                                DiskChecks.size(folder, 200 * MIB, 190 * MIB, false),
                                DiskChecks.size(folder, 100 * GIB, 10 * GIB, false),
                                DiskChecks.latency(folder, List.of(900_000_000L)),
                                Doctor.timeSync(words -> Optional.of("no\n")).get(0)))
                .extracting(Finding::severity)
                .containsOnly(Severity.WARN);
    }

    @Test
    void aGoodDiskPassesDespiteOneSlowSync() {
        assertThat(
                        List.of(
                                DiskChecks.type(folder, "xfs"),
                                DiskChecks.size(folder, 100 * GIB, 20 * GIB, false),
                                DiskChecks.size(folder, 100 * GIB, 3 * GIB, true),
                                DiskChecks.latency(
                                        folder, List.of(100_000L, 900_000_000L, 200_000L))))
                .extracting(Finding::severity)
                .containsOnly(Severity.OK);
    }

    @Test
    void aDiskBelowItsReserveIsAnError() {
        assertThat(DiskChecks.size(folder, 100 * GIB, GIB / 4, true).severity())
                .isEqualTo(Severity.ERROR);
        assertThat(DiskChecks.size(folder, 100 * GIB, GIB / 2, false).severity())
                .isEqualTo(Severity.ERROR);
    }

    @Test
    void checkingDisksLeavesNothingBehind() {
        Doctor.ofDataDirs(List.of(folder, folder.resolve("not/there"))).print(new PrintWriter(out));

        assertThat(out.toString())
                .contains(
                        "fsync latency", "does not exist", "shares its file system with " + folder);
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void aSlowAnswerIsNotAWrongClock() {
        assertThat(HealthProbe.aheadMs(100_900, 100_000, 114_000)).isZero();
        assertThat(HealthProbe.aheadMs(100_900, 113_000, 114_000)).isZero();
        assertThat(HealthProbe.aheadMs(100_000, 90_000, 100_001)).isEqualTo(-9000);
    }

    @Test
    void aTakenPortIsAnErrorUnlessTheGatewayItselfRuns() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                FileChannel lock =
                        FileChannel.open(
                                folder.resolve("lock"),
                                StandardOpenOption.CREATE,
                                StandardOpenOption.WRITE)) {
            List<NodeAddress> listen = List.of(new NodeAddress("127.0.0.1", taken.getLocalPort()));
            assertThatThrownBy(
                            () ->
                                    Doctor.beforeGateway(listen, folder, List.of())
                                            .requireNoError(new PrintWriter(out)))
                    .hasMessageContaining(taken.getLocalPort() + ": the port cannot be opened");

            lock.lock();
            assertThat(Doctor.beforeGateway(listen, folder, List.of()).health())
                    .isNotEqualTo(Severity.ERROR);
        }
    }

    @Test
    void oneContactIsEnoughToJoin() throws IOException {
        HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        node.createContext(
                "/healthz",
                exchange -> {
                    exchange.sendResponseHeaders(200, 3);
                    exchange.getResponseBody().write("ok\n".getBytes(StandardCharsets.UTF_8));
                    exchange.close();
                });
        node.start();
        try (Socket notListening = new Socket()) {
            notListening.bind(new InetSocketAddress("127.0.0.1", 0));
            HttpEndpoint up = new HttpEndpoint("127.0.0.1", node.getAddress().getPort());
            HttpEndpoint down = new HttpEndpoint("127.0.0.1", notListening.getLocalPort());

            Doctor.beforeGateway(List.of(), folder, List.of(down, up))
                    .requireNoError(new PrintWriter(out));
            assertThat(out.toString())
                    .contains("cannot reach " + down)
                    .doesNotContain(up.toString());
            assertThatThrownBy(
                            () ->
                                    Doctor.beforeGateway(List.of(), folder, List.of(down))
                                            .requireNoError(new PrintWriter(out)))
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE));
        } finally {
            node.stop(0);
        }
    }

    @Test
    void aBrokenConfigurationIsAnErrorInJson() throws IOException {
        Path config =
                Files.writeString(folder.resolve("node.yaml"), "data-dirs: [/disk]\nnmae: n1\n");

        int exitCode =
                MirachCli.commandLine(CliContext.ofProcess(), List.of(new DoctorCommands()))
                        .setOut(new PrintWriter(out))
                        .execute("doctor", "-c", config.toString(), "-o", "json");

        assertThat(exitCode).isEqualTo(6);
        JsonNode report = Json.mapper().readTree(out.toString());
        assertThat(report.get("health").asText()).isEqualTo("ERROR");
        assertThat(report.at("/findings/0").fieldNames())
                .toIterable()
                .containsExactly("check", "severity", "subject", "detail", "remedy");
        assertThat(report.at("/findings/0/detail").asText()).contains("line 2", "nmae");
    }
}
