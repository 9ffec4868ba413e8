package io.mirach.cli.volume;

import static io.mirach.cli.volume.VolumeViews.EXPORT;
import static io.mirach.cli.volume.VolumeViews.URIS;
import static io.mirach.cli.volume.VolumeViews.attachment;
import static io.mirach.cli.volume.VolumeViews.free;
import static io.mirach.cli.volume.VolumeViews.held;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.GatewayView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code mirach attach}, {@code detach} and {@code attachment evict}. */
@Tag("slow")
class AttachmentCommandsTest extends CliOnFakeServer {
    @Test
    void attachWaitsUntilItIsLiveAndPrintsTheUris() {
        server.on("POST /v1/volumes/vm1/export", EXPORT)
                .on("GET /v1/volumes/vm1", free())
                .refuse("GET /v1/volumes/vm1", "NOT_READY", "electing a meta leader", "")
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.PENDING))
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE));
        CliRun run = run("attach", "vm1", "--gateway", "gw");
        assertThat(run.out()).isEqualTo(String.join("\n", URIS) + "\n");
        assertThat(run.err())
                .isEqualTo(
                        """
                        waiting for gateway gw to attach vm1
                        waiting: electing a meta leader
                        waiting for every placement group to admit epoch 5
                        volume vm1 is attached at gateway gw
                        """);
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo(
                        "{\"gateway\":\"gw\",\"mode\":\"READ_WRITE\",\"force\":false,"
                                + "\"migrationWindowMs\":null}");
    }

    @Test
    void attachSendsHowItIsMeant() {
        server.on("POST /v1/volumes/vm1/export", EXPORT)
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE));
        run("attach", "vm1", "--force");
        run("attach", "vm1", "--migrate", "--window", "2m");
        run("attach", "vm1", "--shared");
        assertThat(server.received())
                .filteredOn(received -> received.body().isPresent())
                .extracting(received -> received.body().get().toString())
                .containsExactly(
                        "{\"gateway\":null,\"mode\":\"READ_WRITE\",\"force\":true,"
                                + "\"migrationWindowMs\":null}",
                        "{\"gateway\":null,\"mode\":\"READ_WRITE\",\"force\":false,"
                                + "\"migrationWindowMs\":3600000}",
                        "{\"gateway\":null,\"mode\":\"SHARED\",\"force\":false,"
                                + "\"migrationWindowMs\":null}");
    }

    @Test
    void attachRefusesWhatDoesNotGoTogether() {
        assertThat(run("attach", "vm1", "--shared", "--read-only").exitCode()).isEqualTo(2);
        assertThat(run("attach", "vm1", "--migrate", "--force").err()).contains("--migrate goes");
        assertThat(server.calls()).isEmpty();
    }

    @Test
    void attachGivesUpAfterItsTimeout() {
        server.on("POST /v1/volumes/vm1/export", EXPORT)
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.PENDING));
        CliRun run = run("attach", "vm1", "--timeout", "7");
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.err())
                .contains("error: TIMEOUT: gateway gw did not attach volume vm1 within 7 s\n");
        assertThat(run.out()).isEmpty();
    }

    @Test
    void oneOfSeveralHoldersHasToBeNamed() {
        server.on(
                        "GET /v1/volumes/vm1",
                        held(
                                attachment("gw", Attachment.Mode.SHARED, Attachment.State.LIVE),
                                attachment("gw2", Attachment.Mode.SHARED, Attachment.State.LIVE)))
                .on(
                        "GET /v1/volumes/vm1",
                        held(
                                attachment("gw", Attachment.Mode.SHARED, Attachment.State.LIVE),
                                attachment("gw2", Attachment.Mode.SHARED, Attachment.State.LIVE)))
                .on(
                        "GET /v1/volumes/vm1",
                        held(attachment("gw", Attachment.Mode.SHARED, Attachment.State.LIVE)))
                .on("POST /v1/volumes/vm1/detach", "");
        assertThat(run("detach", "vm1").err())
                .startsWith("error: INVALID_ARGUMENT: volume vm1 is at 2 gateways: gw, gw2\n");
        CliRun evicted = run("attachment", "evict", "vm1", "--gateway", "gw2");
        assertThat(evicted.out()).isEqualTo("volume vm1 is detached from gateway gw2\n");
        assertThat(server.received().get(2).body().orElseThrow().toString())
                .isEqualTo("{\"force\":true,\"gateway\":\"gw2\"}");
    }

    @Test
    void detachTakesTheOrderBackAndWaitsUntilTheVolumeIsFree() {
        server.on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE))
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.RELEASING))
                .on("GET /v1/volumes/vm1", free())
                .on("DELETE /v1/volumes/vm1/export?gateway=gw", "");
        CliRun run = run("detach", "vm1");
        assertThat(run.out()).isEqualTo("volume vm1 is detached from gateway gw\n");
        assertThat(run.err()).isEqualTo("waiting for gateway gw to give it back (RELEASING)\n");
        assertThat(server.calls()).doesNotContain("POST /v1/volumes/vm1/detach");
    }

    @Test
    void detachByForceEndsTheAttachmentToo() {
        server.on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE))
                .on("GET /v1/volumes/vm1", free())
                .on("DELETE /v1/volumes/vm1/export?gateway=gw", "")
                .on("POST /v1/volumes/vm1/detach", "");
        assertThat(run("detach", "vm1", "--force").exitCode()).isZero();
        assertThat(server.calls())
                .containsSubsequence(
                        "DELETE /v1/volumes/vm1/export?gateway=gw", "POST /v1/volumes/vm1/detach");
    }

    @Test
    void detachThatIsNotGivenBackAdvisesForce() {
        server.on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE))
                .on("DELETE /v1/volumes/vm1/export?gateway=gw", "");
        CliRun run = run("detach", "vm1", "--timeout", "3");
        assertThat(run.exitCode()).isEqualTo(3);
        assertThat(run.err())
                .contains("error: TIMEOUT: ", "mirach detach vm1 --gateway gw --force");
    }

    @Test
    void detachRefusesAFreeVolumeAndAnotherGateways() {
        server.on("GET /v1/volumes/vm1", free())
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE))
                .on("GET /v1/gateways", List.of());
        assertThat(run("detach", "vm1").err()).startsWith("error: NOT_ATTACHED: ");
        assertThat(run("detach", "vm1", "--gateway", "x").err()).startsWith("error: CONFLICT: ");
        assertThat(server.calls()).containsOnly("GET /v1/volumes/vm1", "GET /v1/gateways");
    }

    @Test
    void detachOfASourceThatWasFencedAlreadySucceeds() {
        server.on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE))
                .on(
                        "GET /v1/gateways",
                        List.of(
                                new GatewayView(
                                        "old",
                                        "h",
                                        List.of(),
                                        GatewayView.State.UP,
                                        0,
                                        List.of(),
                                        List.of(),
                                        Optional.empty(),
                                        List.of(),
                                        false)));
        CliRun run = run("detach", "vm1", "--gateway", "old");
        assertThat(run.out()).isEqualTo("volume vm1 is not attached at gateway old\n");
        assertThat(run.exitCode()).isZero();
        assertThat(server.calls()).allMatch(call -> call.startsWith("GET"));
    }
}
