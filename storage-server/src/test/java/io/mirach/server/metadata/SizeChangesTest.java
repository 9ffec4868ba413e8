package io.mirach.server.metadata;

import static io.mirach.server.metadata.MetaFixtures.admitted;
import static io.mirach.server.metadata.MetaFixtures.attach;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static io.mirach.server.metadata.MetaFixtures.release;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import org.junit.jupiter.api.Test;

class SizeChangesTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final long GIB = 1L << 30;

    private MetaState state =
            MetaFixtures.after(form(), create("vm1"), new VolumeCommand.VolumeOpened(ID));

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        state = transition.next();
        return transition.reply();
    }

    private Volume volume() {
        return state.image().orElseThrow().volumes().get(ID);
    }

    private MetaReply resize(long sizeBytes, boolean shrink) {
        return apply(new VolumeCommand.ResizeVolume(ID, sizeBytes, shrink, false));
    }

    @Test
    void theMapSaysALargerSizeOnceAllPlacementGroupsKnowIt() {
        apply(attach(1, "gw", "proof")).orThrow();
        resize(2 * GIB, false).orThrow();
        assertThat(volume().sizeBytes()).isEqualTo(GIB);
        assertThat(volume().isShrinking()).isFalse();
        MetaState ordered = state;
        resize(2 * GIB, false).orThrow();
        assertThat(state).as("repeated").isEqualTo(ordered);
        assertThat(resize(3 * GIB, false).code()).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        apply(new VolumeCommand.VolumeResized(ID, 1)).orThrow();
        assertThat(volume().sizeBytes()).isEqualTo(2 * GIB);

        resize(3 * GIB, false).orThrow();
        apply(new VolumeCommand.VolumeResized(ID, 1)).orThrow();
        assertThat(volume().sizeBytes()).as("a late report").isEqualTo(2 * GIB);
        apply(new VolumeCommand.VolumeResized(ID, 2)).orThrow();
        assertThat(volume().sizeBytes()).isEqualTo(3 * GIB);
    }

    @Test
    void aVolumeShrinksOnlyByWishAndWhileNobodyHasIt() {
        assertThat(resize(GIB / 2, false).code()).isEqualTo(ErrorCode.WOULD_SHRINK);
        long epoch = apply(attach(1, "gw", "proof")).id();
        assertThat(resize(GIB / 2, true).code()).isEqualTo(ErrorCode.VOLUME_IN_USE);
        apply(release(1, epoch)).orThrow();
        assertThat(resize(GIB / 2, true).code())
                .as("placement groups may admit it still")
                .isEqualTo(ErrorCode.VOLUME_IN_USE);
        apply(admitted(1, state.image().orElseThrow().accessTo(ID).admissionVersion()));
        apply(new SnapshotCommand.CreateSnapshot(ID, "one", 0, false)).orThrow();
        assertThat(resize(GIB / 2, true).code())
                .as("placement groups may have the old head still")
                .isEqualTo(ErrorCode.VOLUME_NOT_READY);
        apply(new SnapshotCommand.LayerSealed(ID, 1)).orThrow();
        resize(GIB / 2, true).orThrow();
        assertThat(volume().sizeBytes()).as("at once").isEqualTo(GIB / 2);
        assertThat(volume().snapshotNamed("one").orElseThrow().sizeBytes()).isEqualTo(GIB);
    }

    @Test
    void nobodyUsesAVolumeThatIsBeingCut() {
        resize(GIB / 2, true).orThrow();
        assertThat(apply(attach(1, "gw", "proof")).code()).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        assertThat(apply(new SnapshotCommand.CreateSnapshot(ID, "one", 0, false)).code())
                .isEqualTo(ErrorCode.VOLUME_NOT_READY);
        assertThat(resize(GIB, false).code()).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        apply(new VolumeCommand.VolumeResized(ID, 1)).orThrow();
        apply(attach(1, "gw", "proof")).orThrow();
    }

    @Test
    void clientsCanBeAskedToReconnectLater() {
        resize(2 * GIB, false).orThrow();
        apply(new VolumeCommand.VolumeResized(ID, 1)).orThrow();
        assertThat(volume().lifecycle().size().reconnect()).isFalse();
        apply(new VolumeCommand.ResizeVolume(ID, 2 * GIB, false, true)).orThrow();
        assertThat(volume().lifecycle().size().reconnect()).isTrue();
        assertThat(volume().lifecycle().size().pendingBytes()).isEmpty();
    }

    @Test
    void sizesThatNoVolumeCanHaveAreRefused() {
        assertThat(resize(GIB + 1, false).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(resize(4096, true).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void aVolumeOfAnOlderReleaseWasNeverResized() throws Exception {
        String json = Json.mapper().writeValueAsString(volume());
        String older = json.replaceAll(",\"lifecycle\":\\{.*", "}");
        assertThat(older).isNotEqualTo(json);
        assertThat(Json.mapper().readValue(older, Volume.class)).isEqualTo(volume());
    }
}
