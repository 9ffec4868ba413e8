package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ExportView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.VolumeView;
import io.mirach.admin.access.AccessView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import io.mirach.model.IoLimits;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.trust.Role;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class GatewayCommandsTest extends CliOnFakeServer {
    private static GatewayView gateway(String name, GatewayView.State state, String... volumes) {
        return new GatewayView(
                name,
                "h",
                List.of(),
                state,
                0,
                List.of(volumes),
                List.of(),
                Optional.empty(),
                List.of(),
                false);
    }

    private static VolumeView offeredBy(String gateway) {
        return new VolumeView(
                1,
                "vm1",
                1 << 20,
                1 << 20,
                OptionalLong.empty(),
                Volume.State.AVAILABLE,
                0,
                VolumeOptions.DEFAULT,
                List.of(),
                List.of(),
                List.of(new ExportView("vm1", gateway, Attachment.Mode.READ_WRITE, List.of())),
                0,
                IoLimits.NONE,
                Optional.empty(),
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Pool.DEFAULT,
                Optional.empty(),
                Optional.empty());
    }

    @Test
    void aRemovalSaysWhatItEnds() {
        server.on("GET /v1/gateways", List.of(gateway("old", GatewayView.State.DOWN)))
                .on("GET /v1/volumes", List.of(offeredBy("old")))
                .on("DELETE /v1/gateways/old", "");
        assertThat(run("gateway", "rm", "old"))
                .isEqualTo(
                        new CliRun(
                                0,
                                "gateway old is removed; no longer to be offered by it: vm1\n",
                                ""));
    }

    @Test
    void aBackupWorkerThatNeverAnnouncedItselfIsListedAndRemoved() {
        server.on("GET /v1/gateways", List.of())
                .on(
                        "GET /v1/access",
                        List.of(
                                new AccessView(
                                        "1f",
                                        AccessView.Kind.KEY,
                                        Role.GATEWAY,
                                        "worker",
                                        List.of("*"),
                                        0,
                                        false,
                                        Optional.empty(),
                                        Optional.of(true))))
                .on("DELETE /v1/gateways/worker", "");

        assertThat(run("access", "ls").out()).contains("backups of all");
        assertThat(run("gateway", "rm", "worker").exitCode()).isZero();
        assertThat(server.calls()).contains("DELETE /v1/gateways/worker");
    }

    @Test
    void aForcedRemovalSaysWhatItTakes() {
        server.on("GET /v1/gateways", List.of(gateway("old", GatewayView.State.UP, "vm1")))
                .on("GET /v1/volumes", List.of(offeredBy("old")))
                .on("DELETE /v1/gateways/old?force=true", "");
        assertThat(run("gateway", "rm", "old", "--force").out())
                .isEqualTo(
                        """
                        gateway old is removed; taken from it: vm1
                        it was up a moment ago: unless it is stopped, it registers again
                        """);
    }

    @Test
    void removingAnUnknownGatewayOrPrintingTheCallChangesNothing() {
        server.on("GET /v1/gateways", List.of()).on("GET /v1/volumes", List.of());
        assertThat(run("gateway", "rm", "none").exitCode()).isEqualTo(5);
        assertThat(run("gateway", "rm", "a b", "--curl").out()).contains("/v1/gateways/a%20b");
        assertThat(server.calls()).allMatch(call -> call.startsWith("GET "));
    }

    @Test
    void attachTakesTheOnlyGatewayThatIsUp() {
        server.on("GET /v1/volumes/vm1", offeredBy("old"))
                .on(
                        "GET /v1/gateways",
                        List.of(
                                gateway("old", GatewayView.State.DOWN),
                                gateway("new", GatewayView.State.UP)));
        assertThat(run("attach", "vm1", "--dry-run").out())
                .startsWith("would attach volume vm1 at gateway new;");
    }
}
