package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.GatewayView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import io.mirach.protocol.Json;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class AttachedCreationTest extends CliOnFakeServer {
    private static final String CREATE = "POST /v1/volumes";
    private static final String EXPORT = "POST /v1/volumes/vm1/export";
    private static final String LOOK = "GET /v1/volumes/vm1";
    private static final VolumeView ATTACHED = VolumeViews.held("gw", Attachment.State.LIVE);

    private CliRun create(String size, String gateway) {
        server.on(
                        "GET /v1/gateways",
                        Stream.of("gw", "other")
                                .map(
                                        name ->
                                                new GatewayView(
                                                        name,
                                                        "h",
                                                        List.of(),
                                                        GatewayView.State.UP,
                                                        0,
                                                        List.of(),
                                                        List.of(),
                                                        Optional.empty(),
                                                        List.of(),
                                                        false))
                                .toList())
                .on(EXPORT, VolumeViews.EXPORT)
                .refuse(CREATE, "VOLUME_EXISTS", "it exists", "");
        return run("volume", "create", "vm1", "--size", size, "--attach", gateway);
    }

    private List<String> changes() {
        return server.received().stream()
                .map(each -> each.call())
                .filter(call -> call.startsWith("POST"))
                .toList();
    }

    private static ObjectNode empty(VolumeView volume) {
        return Json.mapper().<ObjectNode>valueToTree(volume).put("allocatedBytes", 0);
    }

    /** The command looks five times a second. */
    private void showFor(int seconds, ObjectNode volume) {
        for (int look = 0; look < 5 * seconds; look++) {
            server.on(LOOK, volume);
        }
    }

    @Test
    void onlyTheUrisGoToStandardOutput() {
        server.refuse(LOOK, "NO_SUCH_VOLUME", "none", "")
                .on(LOOK, ATTACHED)
                .on(CREATE, VolumeViews.free());
        assertThat(create("10G", "gw").out().lines()).containsExactlyElementsOf(VolumeViews.URIS);
        assertThat(changes()).containsExactly(CREATE, EXPORT);
    }

    @Test
    void aMistypedGatewayLeavesNoVolume() {
        assertThat(create("10G", "wg").err()).contains("NO_SUCH_GATEWAY");
        assertThat(changes()).isEmpty();
    }

    @Test
    void anEmptyVolumeOfAnInterruptedRunIsAttached() {
        showFor(12, empty(VolumeViews.free()));
        server.on(LOOK, ATTACHED);
        assertThat(create("10G", "gw").exitCode()).isZero();
        assertThat(changes()).containsExactly(EXPORT);
    }

    @Test
    void aFinishedRunIsRepeatedWithoutAChange() {
        server.on(LOOK, empty(ATTACHED));
        assertThat(create("10G", "gw").exitCode()).isZero();
        assertThat(changes()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"4096, 0", "0, 1", ", 0"})
    void anAttachedVolumeThatMayHoldDataIsRefused(Long allocatedBytes, int snapshots) {
        server.on(
                LOOK,
                empty(ATTACHED).put("allocatedBytes", allocatedBytes).put("snapshots", snapshots));
        assertThat(create("10G", "gw").err()).contains("VOLUME_EXISTS");
    }

    @Test
    void aCachedCountOfZeroIsNotTrusted() {
        showFor(6, empty(ATTACHED));
        server.on(LOOK, ATTACHED);
        assertThat(create("10G", "gw").err()).contains("VOLUME_EXISTS");
    }

    @ParameterizedTest
    @CsvSource({"false, 10G, gw", "true, 20G, gw", "true, 10G, other"})
    void anotherVolumeOfThatNameIsNotAttached(boolean attached, String size, String gateway) {
        server.on(LOOK, attached ? empty(ATTACHED) : VolumeViews.free());
        assertThat(create(size, gateway).err()).contains("VOLUME_EXISTS");
        assertThat(changes()).containsExactly(CREATE);
    }
}
