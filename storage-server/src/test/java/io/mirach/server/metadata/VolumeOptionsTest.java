package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.Pool;
import io.mirach.model.Stripes;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.Json;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class VolumeOptionsTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final VolumeOptions STRICT =
            VolumeOptions.DEFAULT.with(VolumeOption.STRICT_READS, true);
    private static final String CREATE =
            """
            {"command":"create-volume","name":"db","sizeBytes":1048576,"extentBytes":65536,\
            "slots":[1],"createdAtMs":7,"strictReads":true,\
            "labels":{"project":"default","tags":{}}}""";
    private static final String SAVED =
            """
            {"name":"db","sizeBytes":1048576,"labels":{"project":"default","tags":{}},\
            "limits":{"readIops":0,"writeIops":0,"readBytesPerSecond":0,"writeBytesPerSecond":0,\
            "burstMs":1000},"strictReads":true,"pool":"fast"}""";

    private static MetaCommand decode(String json) {
        return MetaCommandCodec.decode(
                Unpooled.wrappedBuffer(("\2" + json).getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aReleasedLogEntryKeepsItsBytes() throws IOException {
        var command = (VolumeCommand.CreateVolume) decode(CREATE);
        assertThat(command.options()).isEqualTo(STRICT);
        assertThat(command.level()).isZero();
        assertThat(Json.mapper().writeValueAsString(command)).isEqualTo(CREATE);
    }

    @Test
    void aLogEntryWithAnUnknownOrMissingOptionIsNotApplied() {
        for (String fields :
                List.of(
                        "",
                        "\"strictReads\":true,\"later\":1,",
                        "\"strictReads\":true,\"options\":{\"strictReads\":true},")) {
            assertThatThrownBy(
                            () -> decode(CREATE.replace("\"strictReads\":true,", fields)), fields)
                    .hasMessageContaining("cannot read");
        }
    }

    @Test
    void aBackupKeepsItsBytesAndUnknownFieldsAreSkipped() throws IOException {
        String newer = SAVED.replace("\"strictReads\"", "\"later\":{\"a\":[1]},\"strictReads\"");
        SavedVolume saved = Json.mapper().readValue(newer, SavedVolume.class);
        assertThat(saved.options()).isEqualTo(STRICT);
        assertThat(Json.mapper().writeValueAsString(saved)).isEqualTo(SAVED);
    }

    @Test
    void aChangeSurvivesTheLog() throws IOException {
        var command = new VolumeCommand.SetOptions(ID, STRICT.asChange());
        assertThat(command).isEqualTo(decode(Json.mapper().writeValueAsString(command)));
    }

    @Test
    void anOptionThatIsResetLeavesNoTrace() {
        assertThat(STRICT.with(VolumeOptions.Change.NONE)).isEqualTo(STRICT);
        assertThat(STRICT.with(VolumeOption.STRICT_READS, false)).isEqualTo(VolumeOptions.DEFAULT);
    }

    @Test
    void stripesNeedLevel7AndNoBackupHasThem() throws IOException {
        String striped = "\"stripes\":8,\"strictReads\"";
        assertThat(decode(CREATE.replace("\"strictReads\"", striped)).level()).isEqualTo(7);

        SavedVolume saved =
                Json.mapper()
                        .readValue(SAVED.replace("\"strictReads\"", striped), SavedVolume.class);
        assertThat(Json.mapper().writeValueAsString(saved)).isEqualTo(SAVED);
    }

    @Test
    void aPoolNeedsLevel7OnlyWhileItHasStripes() throws IOException {
        Pool plain = Pool.first(Pool.DEFAULT_CLASS, Optional.empty());
        Pool striped = PoolSettings.NONE.withStripes(8).applyTo(plain);
        var command = new LayoutCommand.SetPool(Optional.of(plain), striped);
        assertThat(decode(Json.mapper().writeValueAsString(command)).level()).isEqualTo(7);

        assertThat(PoolSettings.NONE.applyTo(striped)).isEqualTo(striped);
        assertThat(PoolSettings.NONE.withStripes(Stripes.AUTO).applyTo(striped)).isEqualTo(plain);
        assertThat(new LayoutCommand.SetPool(Optional.empty(), plain).level()).isZero();
        assertThat(Json.mapper().writeValueAsString(plain)).doesNotContain("stripes");
    }
}
