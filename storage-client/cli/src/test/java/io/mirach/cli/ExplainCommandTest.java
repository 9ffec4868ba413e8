package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.GatewayView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.VolumeView;
import io.mirach.command.ExitCode;
import io.mirach.load.ExplanationView;
import io.mirach.model.IoLimits;
import io.mirach.model.NodeDuty;
import io.mirach.model.Pool;
import io.mirach.model.SlowRequest;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ExplainCommandTest extends CliOnFakeServer {
    private static final String METRICS = "GET /metrics";
    private static final String EXPLAIN = "GET /v1/volumes/vm1/explain";
    private static final String NOTHING_YET = stages(0, 0, 0, 0, 0);

    @BeforeEach
    void oneNodeAndOneVolume() {
        server.on(
                "GET /v1/nodes",
                List.of(
                        new NodeSummary(
                                "n1",
                                "127.0.0.1:1",
                                server.endpoint().toString(),
                                "",
                                "",
                                Map.of(),
                                NodeSummary.State.UP,
                                10,
                                1,
                                NodeDuty.State.IN_SERVICE,
                                0,
                                3)));
        server.on("GET /v1/volumes/vm1", volume(IoLimits.NONE));
        // As release 0.6.0 answers, without slow requests.
        server.raw(EXPLAIN, 200, "{}");
        server.on("GET /v1/gateways", List.of());
    }

    private static VolumeView volume(IoLimits limits) {
        return new VolumeView(
                1,
                "vm1",
                1 << 30,
                4 << 20,
                OptionalLong.empty(),
                Volume.State.AVAILABLE,
                1000,
                VolumeOptions.DEFAULT,
                List.of(1),
                List.of(),
                List.of(),
                0,
                limits,
                Optional.empty(),
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Pool.DEFAULT,
                Optional.empty(),
                Optional.empty());
    }

    private static String stages(int writes, double queue, double log, double sync, double apply) {
        return stage("queue", writes, queue)
                + stage("log", writes, log)
                + stage("sync", writes, sync)
                + stage("apply", writes, apply)
                + "mirach_dir_sync_milliseconds{dir=\"/data/a\"} 7.0\n";
    }

    private static String stage(String stage, int writes, double seconds) {
        return """
        mirach_stage_duration_seconds_bucket{dir="/data/a",stage="%1$s",le="+Inf"} %2$d
        mirach_stage_duration_seconds_sum{dir="/data/a",stage="%1$s"} %3$s
        """
                .formatted(stage, writes, seconds);
    }

    /** All took 5 to 10 ms. */
    private static String requests(
            String volume, String operation, int count, double seconds, long bytes) {
        String labels = "operation=\"" + operation + "\",volume=\"" + volume + "\"";
        return """
        mirach_volume_request_duration_seconds_bucket{%1$s,le="0.005"} 0
        mirach_volume_request_duration_seconds_bucket{%1$s,le="0.01"} %2$d
        mirach_volume_request_duration_seconds_bucket{%1$s,le="+Inf"} %2$d
        mirach_volume_request_duration_seconds_sum{%1$s} %3$s
        mirach_volume_bytes_total{%1$s} %4$d
        """
                .formatted(labels, count, seconds, bytes);
    }

    private String explained(String secondLook) {
        server.raw(METRICS, 200, NOTHING_YET).raw(METRICS, 200, secondLook);
        CliRun explain = run("explain", "vm1");
        assertThat(explain.err()).isEmpty();
        assertThat(explain.exitCode()).isZero();
        return explain.out();
    }

    @Test
    void volumeThatIsAloneHasTheStagesForItself() {
        String said =
                explained(
                        stages(100, 0.01, 0.1, 0.6, 0.08)
                                + requests("vm1", "write", 100, 0.8, 409_600)
                                + requests("vm1", "read", 50, 0.3, 204_800));
        assertThat(said)
                .startsWith(
                        """
                        writes take 8.0 ms (p99 10 ms), 20.0/s; 75 % of it is sync on n1 (/data/a)
                        reads take 6.0 ms (p99 10 ms), 10.0/s; 100 % of it is on n1

                        OF A WRITE     TIME  STAGE  NODE  DATA DIR
                        75 %         6.0 ms  sync   n1    /data/a
                        """)
                .contains(
                        "1 %         0.10 ms  queue  n1    /data/a",
                        "1 %         0.10 ms  other  n1    -",
                        "hint: sync: the disk",
                        "7 ms on n1 (/data/a)")
                .doesNotContain("Other volumes");
    }

    @Test
    void amongOthersTheStagesAreAnAverageAndTheLargestWriterIsNamed() {
        String said =
                explained(
                        stages(400, 4, 0, 0, 0)
                                + requests("vm1", "write", 100, 0.5, 409_600)
                                + requests("big", "write", 300, 3.5, 90 << 20));
        assertThat(said)
                .contains(
                        "writes take 5.0 ms",
                        "100 % of it is queue on n1",
                        "Other volumes write there, too",
                        "hint: big writes more beside it");
    }

    @Test
    void volumeAtItsLimitIsToldSo() {
        server.on("GET /v1/volumes/vm1", volume(new IoLimits(10, 0, 0, 0, 1000)));
        run("volume", "show", "vm1"); // Takes the answer without a limit.
        assertThat(explained(NOTHING_YET + requests("vm1", "read", 50, 0.3, 204_800)))
                .contains("hint: it is at its limit");
    }

    private static GatewayView gateway(String name, Optional<String> httpAddress) {
        return new GatewayView(
                name,
                "h",
                List.of(),
                GatewayView.State.UP,
                0,
                List.of("vm1"),
                List.of(),
                httpAddress,
                List.of(),
                false);
    }

    private static String atGateway(int writes, double seconds, double waited) {
        return """
        mirach_gateway_request_duration_seconds_bucket{operation="write",volume="vm1",le="0.1"} %1$d
        mirach_gateway_request_duration_seconds_bucket{operation="write",volume="vm1",le="+Inf"} %1$d
        mirach_gateway_request_duration_seconds_sum{operation="write",volume="vm1"} %2$s
        mirach_stage_duration_seconds_bucket{operation="write",stage="gateway",volume="vm1",le="+Inf"} %1$d
        mirach_stage_duration_seconds_sum{operation="write",stage="gateway",volume="vm1"} %3$s
        """
                .formatted(writes, seconds, waited);
    }

    @Test
    void gatewaysAddWhatClientsWaitForElsewhere() throws IOException {
        try (FakeAdminServer gateway = new FakeAdminServer()) {
            GatewayView silent = gateway("gw2", Optional.empty());
            String address = gateway.endpoint().toString();
            // The client of the first one leaves between the two looks.
            server.on("GET /v1/gateways", List.of(gateway("gw1", Optional.of(address)), silent));
            server.on("GET /v1/gateways", List.of(silent));
            run("gateway", "ls"); // Takes the answer without any.
            gateway.raw(METRICS, 200, atGateway(0, 0, 0));
            gateway.raw(METRICS, 200, atGateway(100, 2, 0.5));
            String said =
                    explained(
                            stages(100, 0, 0, 0.8, 0)
                                    + requests("vm1", "write", 100, 0.8, 409_600));
            assertThat(said)
                    .startsWith("writes take 20 ms (p99 99 ms), 20.0/s; 40 % of it is sync on n1")
                    .contains(
                            "35 %        7.0 ms  network  gw1",
                            "25 %        5.0 ms  gateway  gw1", "gateway gw2 has no http-address")
                    .doesNotContain("ROUND TRIP");
        }
    }

    private static String pings(String node, int count, double seconds) {
        return """
        mirach_stage_duration_seconds_bucket{node="%1$s",stage="network",le="+Inf"} %2$d
        mirach_stage_duration_seconds_sum{node="%1$s",stage="network"} %3$s
        """
                .formatted(node, count, seconds);
    }

    private String explainedWithPings(String... command) throws IOException {
        try (FakeAdminServer gateway = new FakeAdminServer()) {
            String address = gateway.endpoint().toString();
            server.on("GET /v1/gateways", List.of(gateway("gw1", Optional.of(address))));
            run("gateway", "ls"); // Takes the answer without any.
            String unused = pings("n3", 5, 1);
            gateway.raw(METRICS, 200, pings("n1", 10, 1) + unused);
            gateway.raw(
                    METRICS,
                    200,
                    atGateway(100, 2, 0.5) + pings("n1", 60, 1.1) + pings("n2", 40, 0.25) + unused);
            server.raw(METRICS, 200, NOTHING_YET);
            server.raw(METRICS, 200, NOTHING_YET + requests("vm1", "write", 100, 0.8, 409_600));
            return run(command).out();
        }
    }

    @Test
    void roundTripsOfTheIntervalAreShownSlowestFirst() throws IOException {
        assertThat(explainedWithPings("explain", "vm1"))
                .contains(
                        """
                        NETWORK FROM  TO  ROUND TRIP  PINGS
                        gw1           n2      6.3 ms     40
                        gw1           n1      2.0 ms     50
                        """)
                .doesNotContain("n3");
    }

    @Test
    void jsonHasTheRoundTrips() throws IOException {
        JsonNode said = Json.mapper().readTree(explainedWithPings("explain", "vm1", "-o", "json"));
        assertThat(said.at("/roundTrips/0/gateway").asText()).isEqualTo("gw1");
        assertThat(said.at("/roundTrips/0/node").asText()).isEqualTo("n2");
        assertThat(said.at("/roundTrips/0/pings").asLong()).isEqualTo(40);
        assertThat(said.at("/roundTrips/0/meanMs").asDouble()).isEqualTo(6.25);
    }

    @Test
    void withoutTrafficThereIsNothingToExplain() {
        assertThat(explained(NOTHING_YET + requests("big", "write", 3, 0.1, 4096)))
                .isEqualTo("nobody read or wrote vm1 in the last 5s\n");
    }

    @Test
    void unknownVolumeIsAnError() {
        server.refuse("GET /v1/volumes/no", "NO_SUCH_VOLUME", "there is no volume 'no'", "");
        assertThat(run("explain", "no").exitCode()).isEqualTo(ExitCode.NOT_FOUND.number());
        assertThat(server.calls()).containsExactly("GET /v1/volumes/no");
    }

    @Test
    void jsonHasThePlaces() throws IOException {
        server.raw(METRICS, 200, NOTHING_YET);
        server.raw(
                METRICS,
                200,
                stages(10, 0, 0, 0.08, 0) + requests("vm1", "write", 10, 0.08, 40_960));
        JsonNode said = Json.mapper().readTree(run("explain", "vm1", "-o", "json").out());
        assertThat(said.at("/writes/places/0/stage").asText()).isEqualTo("sync");
        assertThat(said.at("/writes/places/0/node").asText()).isEqualTo("n1");
        assertThat(said.at("/writes/meanMs").asDouble()).isEqualTo(8);
        assertThat(said.at("/reads/places")).isEmpty();
    }

    @Test
    void slowRequestsAreListedAlsoWithoutTraffic() {
        explained(NOTHING_YET);
        SlowRequest request = new SlowRequest(1, "write", 4096, 0, 1_700, 0, List.of(), 0);
        server.on(
                EXPLAIN,
                Map.of(
                        "slowRequests",
                        List.of(new ExplanationView.Slow("gw1", request, "1.70 s at n1 (OK)"))));
        explained(NOTHING_YET); // Takes the answer without any.

        assertThat(explained(NOTHING_YET))
                .containsPattern("write of 4 KiB .* gw1 +1.70 s +1.70 s at n1");
    }
}
