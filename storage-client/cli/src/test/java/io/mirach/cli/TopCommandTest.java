package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.DeadEndpoint;
import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.NodeSummary;
import io.mirach.command.ExitCode;
import io.mirach.model.Attachment;
import io.mirach.model.NodeDuty;
import io.mirach.model.PathState;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopCommandTest extends CliOnFakeServer {
    private static final String METRICS = "GET /metrics";

    private static NodeSummary node(String name, String address, NodeSummary.State state) {
        return new NodeSummary(
                name,
                "127.0.0.1:1",
                address,
                "",
                "",
                Map.of(),
                state,
                10,
                1,
                NodeDuty.State.IN_SERVICE,
                0,
                3);
    }

    private NodeSummary upNode(String name, FakeAdminServer at) {
        return node(name, at.endpoint().toString(), NodeSummary.State.UP);
    }

    /** All so far took 5 to 10 ms. */
    private static String requests(String volume, String operation, int count, long bytes) {
        String labels = "operation=\"" + operation + "\",volume=\"" + volume + "\"";
        return """
        mirach_volume_request_duration_seconds_bucket{%1$s,le="0.005"} 0
        mirach_volume_request_duration_seconds_bucket{%1$s,le="0.01"} %2$d
        mirach_volume_request_duration_seconds_bucket{%1$s,le="+Inf"} %2$d
        mirach_volume_request_duration_seconds_sum{%1$s} 1
        mirach_volume_bytes_total{%1$s} %3$d
        """
                .formatted(labels, count, bytes);
    }

    private static String page(String... requests) {
        return "mirach_stage_duration_seconds_bucket{dir=\"/d\",stage=\"log\",le=\"+Inf\"} 0\n"
                + String.join("", requests);
    }

    private static HostOrderView order(String volume) {
        var path =
                new HostOrderView.PathView(
                        "gw", "h", List.of(), true, Optional.of(PathState.OPTIMIZED), true);
        return new HostOrderView(
                volume,
                "nqn." + volume,
                Attachment.Mode.READ_WRITE,
                "nqn.s",
                new UUID(0, 0),
                List.of(),
                List.of(path),
                false);
    }

    @BeforeEach
    void twoVolumesAreMapped() {
        server.on("GET /v1/hosts", List.of(order("large"), order("many")));
    }

    @Test
    void volumesAreSummedOverNodesAndTheBusiestIsFirst() throws IOException {
        try (FakeAdminServer second = new FakeAdminServer()) {
            server.on("GET /v1/nodes", List.of(upNode("n1", server), upNode("n2", second)));
            server.raw(METRICS, 200, page(requests("a", "read", 5, 0)));
            server.raw(
                    METRICS,
                    200,
                    page(
                            requests("a", "read", 25, 20 << 20),
                            requests("b", "write", 40, 4 << 20),
                            requests("c", "zero", 2, 8L << 40)));
            second.raw(METRICS, 200, page(requests("b", "write", 100, 100 << 20)));
            second.raw(METRICS, 200, page(requests("b", "write", 300, 140 << 20)));
            CliRun top = run("top", "--once");
            assertThat(top.exitCode()).isZero();
            assertThat(top.out())
                    .isEqualTo(
                            """
                            VOLUME  IOPS  READ/S  WRITE/S  MIB/S    P99
                            b        120       0      120     22  10 ms
                            a         10      10        0     10  10 ms
                            c        1.0       0        0      0      -

                            3 busy volumes: 131 IOPS, 32 MiB/s
                            """);
        }
    }

    @Test
    void countAndSortSayWhatIsShown() {
        server.on("GET /v1/nodes", List.of(upNode("n1", server)));
        server.raw(METRICS, 200, page());
        server.raw(
                METRICS,
                200,
                page(requests("many", "read", 50, 4096), requests("large", "read", 5, 9 << 20)));
        CliRun top = run("top", "--once", "--sort", "mib", "--count", "1");
        assertThat(top.out())
                .contains("large ", "2 busy volumes", "optimized  yes        nqn.large")
                .doesNotContain("many");
    }

    @Test
    void nodesThatDoNotAnswerAreNamed() throws IOException {
        try (DeadEndpoint gone = new DeadEndpoint()) {
            server.on(
                    "GET /v1/nodes",
                    List.of(
                            upNode("n1", server),
                            node("n2", gone.endpoint().toString(), NodeSummary.State.UP),
                            node("n3", "127.0.0.1:1", NodeSummary.State.DOWN)));
            server.raw(METRICS, 200, page());
            CliRun top = run("top", "--once");
            assertThat(top.exitCode()).isZero();
            assertThat(top.out())
                    .isEqualTo(
                            """
                        no volume was read or written in the last 2s
                        warning: n3 is down: what it does is missing
                        warning: n2 cannot be reached: what it does is missing
                        """);
        }
    }

    @Test
    void eachIntervalFollowsTheOneBeforeUntilCtrlC() {
        server.on("GET /v1/nodes", List.of(upNode("n1", server)));
        server.raw(METRICS, 200, page(requests("a", "read", 10, 0)));
        server.raw(METRICS, 200, page(requests("a", "read", 110, 0)));
        server.raw(METRICS, 200, page(requests("a", "read", 410, 0)));
        clock.pausesUntilInterrupt = 2;
        CliRun top = run("top", "--interval", "10s");
        assertThat(top.exitCode()).isEqualTo(ExitCode.INTERRUPTED.number());
        assertThat(top.out())
                .contains("1 busy volume: 10 IOPS", "1 busy volume: 30 IOPS")
                .doesNotContain("\033");
    }

    @Test
    void aTerminalShowsEachIntervalInPlace() {
        server.on("GET /v1/nodes", List.of(upNode("n1", server)));
        server.raw(METRICS, 200, page());
        clock.pausesUntilInterrupt = 2;
        CliContext terminal =
                new CliContext(
                        Map.of("MIRACH_ENDPOINT", server.endpoint().toString()),
                        Path.of("/nonexistent"),
                        true,
                        clock,
                        InputStream.nullInputStream());
        String screen = "\033[H\033[2Jno volume was read or written in the last 2s\n";
        assertThat(CliRun.of(terminal, CliRun.COMMANDS, "top").out()).isEqualTo(screen + screen);
    }

    @Test
    void jsonHasTheSame() throws IOException {
        server.on("GET /v1/nodes", List.of(upNode("n1", server)));
        server.raw(METRICS, 200, page());
        server.raw(METRICS, 200, page(requests("a", "write", 8, 8192)));
        JsonNode top = Json.mapper().readTree(run("top", "--once", "-o", "json").out());
        assertThat(top.get("busyVolumes").asInt()).isEqualTo(1);
        assertThat(top.at("/volumes/0/volume").asText()).isEqualTo("a");
        assertThat(top.at("/volumes/0/writeIops").asDouble()).isEqualTo(4);
        assertThat(top.at("/volumes/0/writeBytesPerSecond").asDouble()).isEqualTo(4096);
        assertThat(top.get("missing")).isEmpty();
    }

    @Test
    void wrongOptionsAreRefusedBeforeAnythingIsAsked() {
        assertThat(run("top", "--interval", "0").exitCode()).isEqualTo(ExitCode.USAGE.number());
        assertThat(run("top", "--count", "0").exitCode()).isEqualTo(ExitCode.USAGE.number());
        assertThat(run("top", "--sort", "size").exitCode()).isEqualTo(ExitCode.USAGE.number());
        assertThat(server.calls()).isEmpty();
    }
}
