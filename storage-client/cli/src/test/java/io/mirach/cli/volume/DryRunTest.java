package io.mirach.cli.volume;

import static io.mirach.cli.volume.VolumeViews.free;
import static io.mirach.cli.volume.VolumeViews.held;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.GatewayView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** {@code --dry-run} and {@code --curl} tell of a change, and do not make it. */
class DryRunTest extends CliOnFakeServer {
    private static GatewayView gateway(String name) {
        return new GatewayView(
                name,
                "h",
                List.of(),
                GatewayView.State.UP,
                0,
                List.of(),
                List.of(),
                Optional.empty(),
                List.of(),
                false);
    }

    @Test
    void dryRunOnlyReads() {
        server.on("GET /v1/volumes/vm1", free()).on("GET /v1/gateways", List.of(gateway("gw")));
        List<CliRun> runs = new ArrayList<>();
        runs.add(run("volume", "create", "vm1", "--size", "1G", "--dry-run"));
        runs.add(run("volume", "rm", "vm1", "--dry-run"));
        runs.add(run("attach", "vm1", "--dry-run"));
        assertThat(runs)
                .extracting(CliRun::out)
                .containsExactly(
                        "would create volume vm1 of 1 GiB; nothing is changed (--dry-run)\n",
                        "would delete volume vm1; nothing is changed (--dry-run)\n",
                        "would attach volume vm1 at gateway gw; nothing is changed (--dry-run)\n");
        assertThat(server.calls()).allMatch(call -> call.matches("GET .*|POST /v1/dry-run"));
    }

    @Test
    void aDryRunSaysThatAVolumeWouldShrink() {
        server.on("GET /v1/volumes/vm1", free());
        assertThat(run("volume", "resize", "vm1", "5GiB", "--shrink", "--dry-run").out())
                .isEqualTo(
                        "would resize volume vm1 from 10 GiB to 5 GiB; nothing is changed"
                                + " (--dry-run)\n");
    }

    @Test
    void dryRunOfAttachSaysWhoIsInTheWay() {
        server.on("GET /v1/gateways", List.of(gateway("gw"), gateway("other")))
                .on("GET /v1/volumes/vm1", held("other", Attachment.State.LIVE));
        assertThat(run("attach", "vm1", "--gateway", "gw", "--force", "--dry-run").out())
                .startsWith("would attach volume vm1 at gateway gw, taking it from gateway other;");
        assertThat(run("attach", "vm1", "--gateway", "gw", "--migrate", "--dry-run").out())
                .startsWith("would attach volume vm1 at gateway gw, beside gateway other;");
    }

    @Test
    void theClusterGivesTheVerdict() {
        server.on("POST /v1/dry-run", "")
                .refuse("POST /v1/dry-run", "OVER_QUOTA", "too much", "")
                .refuse("POST /v1/dry-run", "UNSUPPORTED_VERSION", "the node is too old", "");
        assertThat(run("volume", "rm", "a", "b", "--dry-run").exitCode()).isZero();
        assertThat(server.received().get(0).body().orElseThrow().findValuesAsText("path"))
                .containsExactly("/v1/volumes/a", "/v1/volumes/b");
        assertThat(run("volume", "rm", "a", "--dry-run").exitCode()).isEqualTo(4);
        assertThat(run("volume", "rm", "a", "--dry-run").err()).contains("the node is too old");
        assertThat(server.calls()).containsOnly("POST /v1/dry-run");
    }

    @Test
    void curlPrintsTheCallAndSendsNothing() {
        CliRun run = run("volume", "create", "vm1", "--size", "1M", "--curl");
        assertThat(run.out())
                .isEqualTo(
                        "curl -sS -X POST -H 'Content-Type: application/json' -d"
                                + " '{\"name\":\"vm1\",\"sizeBytes\":1048576,\"extentBytes\":4194304,\"strictReads\":false,"
                                + "\"labels\":{\"project\":\"default\",\"tags\":{}}}'"
                                + " 'http://"
                                + server.endpoint()
                                + "/v1/volumes'\n");
        assertThat(run("detach", "vm1", "--force", "--curl").out().lines())
                .hasSize(2)
                .last()
                .asString()
                .contains("{\"force\":true,\"gateway\":null}", "/v1/volumes/vm1/detach");
        assertThat(server.calls()).isEmpty();
    }
}
