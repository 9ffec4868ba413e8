package io.mirach.cli.volume;

import static io.mirach.cli.volume.VolumeViews.free;
import static io.mirach.cli.volume.VolumeViews.held;
import static io.mirach.cli.volume.VolumeViews.volume;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.EncryptionView;
import io.mirach.admin.ParentView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands that create, change, show, copy and delete volumes. */
@Tag("slow")
class VolumeCommandsTest extends CliOnFakeServer {
    @Test
    void createSendsTheSizeInBytesAndWaitsUntilTheVolumeIsThere() {
        server.on("POST /v1/volumes", volume(Volume.State.CREATING, List.of(), List.of()))
                .on("GET /v1/volumes/vm1", volume(Volume.State.CREATING, List.of(), List.of()))
                .on("GET /v1/volumes/vm1", free());
        CliRun run = run("volume", "create", "vm1", "--size", "10GiB", "--extent-size", "1M");
        assertThat(run)
                .isEqualTo(
                        new CliRun(
                                0,
                                "created volume vm1, 10 GiB\n",
                                "waiting for the placement groups to know vm1\n"));
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo(
                        "{\"name\":\"vm1\",\"sizeBytes\":10737418240,\"extentBytes\":1048576,\"strictReads\":false,\"labels\":{\"project\":\"default\",\"tags\":{}}}");
    }

    @Test
    void resizeSendsTheSizeInBytes() {
        server.on("POST /v1/volumes/vm1/size", free());
        assertThat(run("volume", "resize", "vm1", "10GiB", "--reconnect"))
                .isEqualTo(new CliRun(0, "volume vm1 has 10 GiB\n", ""));
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo("{\"sizeBytes\":10737418240,\"shrink\":false,\"reconnect\":true}");
    }

    @Test
    void aRelativeSizeIsAddedToTheCurrentOne() {
        server.on("GET /v1/volumes/vm1", free()).on("POST /v1/volumes/vm1/size", free());
        assertThat(run("volume", "resize", "vm1", "+5G").exitCode()).isZero();
        assertThat(server.received().get(1).body().orElseThrow().get("sizeBytes").asLong())
                .isEqualTo(15L << 30);
    }

    @Test
    void aWrongRelativeSizeChangesNothing() {
        server.on("GET /v1/volumes/vm1", free());
        for (String size : List.of("+", "+-5G", "++5G", "+1", "+2P", "+" + Long.MAX_VALUE)) {
            assertThat(run("volume", "resize", "vm1", size).exitCode()).as(size).isEqualTo(2);
        }
        assertThat(run("volume", "resize", "vm1", "+5G", "--shrink").exitCode()).isEqualTo(2);
        assertThat(server.calls()).containsOnly("GET /v1/volumes/vm1");
    }

    @Test
    void aSizeThatDoesNotFitIsAnsweredWithOneThatDoes() {
        CliRun run = run("volume", "create", "vm1", "--size", "1048577");
        assertThat(run.err())
                .contains(
                        "multiple of 4 KiB",
                        "remedy: the next larger size that fits is --size 1052672\n");
    }

    @Test
    void refusalsShowTheNodesOwnRemedyAndEndWithFour() {
        server.refuse("DELETE /v1/volumes/vm1", "VOLUME_IN_USE", "held by gw", "mirach detach vm1");
        assertThat(run("volume", "rm", "vm1"))
                .isEqualTo(
                        new CliRun(
                                4,
                                "",
                                "error: VOLUME_IN_USE: held by gw\nremedy: mirach detach vm1\n"));
    }

    @Test
    void aMissingVolumeEndsWithFiveAndADefaultRemedy() {
        server.refuse("DELETE /v1/volumes/vm1", "NO_SUCH_VOLUME", "there is no volume vm1", "");
        CliRun run = run("volume", "rm", "vm1");
        assertThat(run.exitCode()).isEqualTo(5);
        assertThat(run.err()).endsWith("remedy: list the volumes with 'mirach volume ls'\n");
    }

    @Test
    void showTellsWhoHoldsIt() {
        server.on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE));
        assertThat(run("volume", "show", "vm1").out())
                .contains(
                        "size              10 GiB (10737418240 bytes)\n",
                        "placement groups  pg1 pg2 pg3\n",
                        "attachment        LIVE at gateway gw (rw, epoch 5",
                        "nbd               nbd://h:10809/vm1\n",
                        "encryption        not known");
    }

    @Test
    void showWarnsOfLuksThatEncryptsNothing() {
        server.on("GET /v1/volumes/vm1", free())
                .on(
                        "GET /v1/volumes/vm1/encryption",
                        new EncryptionView(
                                Optional.of(
                                        new EncryptionView.Luks(
                                                2,
                                                false,
                                                Optional.of("cipher_null-ecb"),
                                                Optional.empty()))));
        assertThat(run("volume", "show", "vm1").out())
                .contains("encryption        LUKS2, cipher_null-ecb (PLAIN TEXT)\n");
    }

    @Test
    void cloneNamesASnapshotOrTheVolumeAsItIs() {
        server.on("POST /v1/volumes/golden/clones", free())
                .on("POST /v1/volumes/golden/clones", free());
        assertThat(run("volume", "clone", "golden@v1", "vm1", "--size", "10GiB").out())
                .isEqualTo("cloned golden@v1 as volume vm1, 10 GiB\n");
        run("volume", "clone", "golden", "vm1");
        assertThat(server.received())
                .extracting(call -> call.body().orElseThrow().toString())
                .containsExactly(
                        "{\"name\":\"vm1\",\"snapshot\":\"v1\",\"sizeBytes\":10737418240}",
                        "{\"name\":\"vm1\",\"snapshot\":null,\"sizeBytes\":null}");
    }

    @Test
    void flattenWaitsUntilTheCloneDependsOnNothing() {
        VolumeView free = free();
        VolumeView clone =
                new VolumeView(
                        free.id(),
                        free.name(),
                        free.sizeBytes(),
                        free.extentBytes(),
                        free.allocatedBytes(),
                        free.state(),
                        free.createdAtMs(),
                        VolumeOptions.DEFAULT.with(VolumeOption.STRICT_READS, free.strictReads()),
                        free.placementGroups(),
                        free.attachments(),
                        free.exports(),
                        free.snapshots(),
                        free.limits(),
                        free.resizingToBytes(),
                        free.labels(),
                        free.schedule(),
                        Optional.of(new ParentView("golden", Optional.of("v1"), true)),
                        List.of(),
                        Pool.DEFAULT,
                        Optional.empty(),
                        Optional.empty());
        server.on("GET /v1/volumes/vm1", clone)
                .on("POST /v1/volumes/vm1/flatten", clone)
                .on("GET /v1/volumes/vm1", clone)
                .on("GET /v1/volumes/vm1", free);
        assertThat(run("volume", "flatten", "vm1"))
                .isEqualTo(
                        new CliRun(
                                0,
                                "volume vm1 depends on golden@v1 no longer\n",
                                "copying from golden@v1: vm1 has 3 MiB of its own\n"));
        server.on("GET /v1/volumes/vm1", free);
        assertThat(run("volume", "flatten", "vm1").err())
                .contains("volume vm1 depends on no other");
    }
}
