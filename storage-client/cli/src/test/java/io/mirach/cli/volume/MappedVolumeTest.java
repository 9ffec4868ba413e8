package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.ExportView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.HostOrderView.PathView;
import io.mirach.admin.ReservationsView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import io.mirach.model.IoLimits;
import io.mirach.model.PathState;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.Json;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands on the volume vm1, which a host shares through the gateways gw and gw2. */
@Tag("slow")
class MappedVolumeTest extends CliOnFakeServer {
    private static final String VM1 = "GET /v1/volumes/vm1";
    private static final List<String> URIS = List.of("nvme://127.0.0.1:4420");
    private static final HostOrderView ORDER =
            new HostOrderView(
                    "vm1",
                    "nqn.a",
                    Attachment.Mode.SHARED,
                    "nqn.s",
                    new UUID(0, 1),
                    List.of(),
                    List.of(
                            new PathView(
                                    "gw", "h", URIS, true, Optional.of(PathState.OPTIMIZED), true),
                            new PathView("gw2", "h", URIS, false, Optional.empty(), false)),
                    false);
    private static final AttachmentView HELD =
            new AttachmentView(
                    "vm1",
                    5,
                    Attachment.Mode.SHARED,
                    "gw",
                    "h",
                    Attachment.State.LIVE,
                    0,
                    0,
                    0,
                    "",
                    Optional.empty(),
                    List.of(),
                    Optional.of("nqn.a"));
    private static final String PATHS =
            """

            VOLUME  MODE    GATEWAY  PATH       CONNECTED  HOST NQN
            vm1     shared  gw       optimized  yes        nqn.a
            vm1     shared  gw2      not heard  -          nqn.a
            """;

    private static VolumeView mapped(ExportView... exports) {
        return new VolumeView(
                1,
                "vm1",
                10L << 30,
                4 << 20,
                OptionalLong.empty(),
                Volume.State.AVAILABLE,
                0,
                VolumeOptions.DEFAULT,
                List.of(1),
                List.of(HELD),
                List.of(exports),
                0,
                IoLimits.NONE,
                Optional.empty(),
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.empty(),
                List.of(ORDER),
                Pool.DEFAULT,
                Optional.empty(),
                Optional.empty());
    }

    private void layOut() {
        layOut(mapped());
    }

    private void layOut(Object volume) {
        var gateway =
                new GatewayView(
                        "gw",
                        "h",
                        List.of(),
                        GatewayView.State.UP,
                        0,
                        List.of("vm1"),
                        List.of(),
                        Optional.empty(),
                        URIS,
                        false);
        server.on(VM1, volume)
                .on("GET /v1/volumes", List.of(mapped()))
                .on("GET /v1/attachments", List.of(HELD))
                .on("GET /v1/gateways", List.of(gateway))
                .on("GET /v1/hosts", List.of(ORDER));
    }

    @Test
    void listsShowThePathsAndKeepTheirJson() {
        layOut();
        assertThat(run("attachment", "ls").out()).contains("never  nqn.a").endsWith(PATHS);
        assertThat(run("gateway", "ls").out()).contains(URIS).endsWith(PATHS);
        assertThat(run("volume", "ls").out()).contains("nqn.a (gw optimized, gw2 not heard)");
        assertThat(run("volume", "show", "vm1").out())
                .contains("nqn.s", "gateway gw at nvme://127.0.0.1:4420: optimized, connected");
        assertThat(run("attachment", "ls", "-o", "json").out())
                .startsWith("[")
                .doesNotContain("paths");
        assertThat(run("gateway", "ls", "-o", "yaml").out()).startsWith("- name: gw");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "detach vm1",
                "detach vm1 --force --gateway gw2",
                "attachment evict vm1 --gateway gw"
            })
    void whatTheHostStandsAgainstNamesTheCommandThatFencesIt(String line) {
        layOut();
        CliRun run = run(line.split(" ", -1));
        assertThat(run.exitCode()).isEqualTo(4);
        assertThat(run.err())
                .contains("is mapped for host nqn.a", "mirach detach vm1 --host nqn.a");
        assertThat(server.calls()).allMatch(call -> call.matches("GET .*|POST /v1/dry-run"));
    }

    @Test
    void dryRunsSayWhatBecomesOfTheHost() {
        layOut();
        assertThat(run("attach", "vm1", "--force", "--dry-run").out())
                .contains("gateway gw, fencing host nqn.a;");
        assertThat(run("attach", "vm1", "--read-only", "--dry-run").out())
                .contains("at gateway gw;");

        assertThat(run("gateway", "rm", "gw", "--force", "--dry-run").out())
                .contains("one of two paths to: vm1");
        assertThat(run("detach", "vm1", "--host", "nqn.a", "--dry-run").out())
                .startsWith("would take volume vm1 from host nqn.a");
        assertThat(server.calls()).allMatch(call -> call.matches("GET .*|POST /v1/dry-run"));
    }

    @Test
    void reservationsAreShownAndNamedByADryRun() {
        ObjectNode reserved = Json.mapper().valueToTree(mapped());
        var registrant = new ReservationsView.RegistrantView("nqn.a", "0xa", false);
        reserved.putPOJO(
                "reservations", new ReservationsView(Optional.empty(), List.of(registrant)));
        layOut(reserved);

        assertThat(run("volume", "show", "vm1").out())
                .contains("reservation       none\n  registrant      nqn.a (key 0xa)");
        assertThat(run("attach", "vm1", "--force", "--dry-run").out())
                .contains("clearing its NVMe reservations");
    }

    @Test
    void detachBesideAHostEndsTheExportAlone() {
        server.on(VM1, mapped(new ExportView("vm1", "gw", Attachment.Mode.SHARED, List.of())))
                .on("DELETE /v1/volumes/vm1/export?gateway=gw", "");
        CliRun run = run("detach", "vm1");
        assertThat(run.out()).isEqualTo("volume vm1 is detached from gateway gw\n");
        assertThat(run.err()).contains("--host nqn.a");
    }

    @Test
    void onlyAHostThatHadAnOrderIsCalledFenced() {
        List<String> calls =
                List.of("DELETE /v1/volumes/vm1/hosts/nqn.a", "DELETE /v1/volumes/vm1/hosts/nqn.b");
        layOut();
        calls.forEach(call -> server.on(call, ""));
        assertThat(run("detach", "vm1", "--host", "nqn.a", "--host", "nqn.b").out())
                .isEqualTo(
                        """
                        volume vm1 is taken from host nqn.a, which is fenced
                        volume vm1 is not mapped for host nqn.b
                        """);
        assertThat(server.calls()).containsAll(calls);
    }

    @Test
    void aWrongHostIsRefusedBeforeAnyCall() {
        assertThat(run("detach", "vm1", "--host", "host7").err())
                .contains("INVALID_ARGUMENT", "/etc/nvme/hostnqn");
        assertThat(run("detach", "vm1", "--host", "nqn.a", "-g", "gw").err())
                .contains("exclude each other");
        assertThat(server.calls()).isEmpty();
    }
}
