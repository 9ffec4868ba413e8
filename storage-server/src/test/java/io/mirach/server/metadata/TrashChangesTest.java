package io.mirach.server.metadata;

import static io.mirach.server.metadata.MetaFixtures.attach;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.placement.VolumeStep;
import io.mirach.server.placement.WholePlan;
import org.junit.jupiter.api.Test;

class TrashChangesTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final long WEEK_MS = 7L * 24 * 3600 * 1000;

    private MetaState state =
            MetaFixtures.after(form(), create("vm1"), new VolumeCommand.VolumeOpened(ID));

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        state = transition.next();
        return transition.reply();
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private MetaReply trash(long atMs) {
        return apply(new VolumeCommand.TrashVolume(ID, false, atMs, WEEK_MS));
    }

    @Test
    void whatIsInTheTrashHasNoNameAndNobodyUsesIt() {
        trash(5000).orThrow();
        assertThat(image().volumeNamed("vm1")).isEmpty();
        assertThat(apply(attach(1, "gw", "proof")).code()).isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(apply(new SnapshotCommand.CreateSnapshot(ID, "one", 0, false)).code())
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        assertThat(apply(new ReplayOnly.SetStrictReads(ID, true)).code())
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
        apply(create("vm1")).orThrow();
    }

    @Test
    void whatIsUsedOrHasSnapshotsIsNotThrownAway() {
        apply(new SnapshotCommand.CreateSnapshot(ID, "one", 0, false)).orThrow();
        assertThat(trash(0).code()).isEqualTo(ErrorCode.HAS_SNAPSHOTS);
        apply(attach(1, "gw", "proof")).orThrow();
        assertThat(apply(new VolumeCommand.TrashVolume(ID, true, 0, WEEK_MS)).code())
                .isEqualTo(ErrorCode.VOLUME_IN_USE);
    }

    @Test
    void itComesBackAsItWasUnderANameThatIsFree() {
        Volume before = image().volumes().get(ID);
        trash(5000).orThrow();
        apply(create("vm1")).orThrow();
        assertThat(apply(new VolumeCommand.RestoreVolume(ID, "vm1")).code())
                .isEqualTo(ErrorCode.VOLUME_EXISTS);
        apply(new VolumeCommand.RestoreVolume(ID, "old")).orThrow();
        assertThat(image().volumeNamed("old")).contains(before.named("old"));
        apply(new VolumeCommand.RestoreVolume(ID, "old")).orThrow();
    }

    @Test
    void itIsDeletedOnceItsTimeIsOver() {
        trash(5000).orThrow();
        assertThat(WholePlan.due(image(), 4999 + WEEK_MS)).isEmpty();
        assertThat(WholePlan.due(image(), 5000 + WEEK_MS))
                .containsExactly(new VolumeStep.PurgeVolume(image().volumes().get(ID)));
        apply(new VolumeCommand.PurgeVolume(ID, 5000)).orThrow();
        assertThat(image().volumes().get(ID).state()).isEqualTo(Volume.State.DELETING);
        assertThat(WholePlan.due(image(), 5000 + WEEK_MS)).isEmpty();
        assertThat(apply(new VolumeCommand.RestoreVolume(ID, "vm1")).code())
                .isEqualTo(ErrorCode.NO_SUCH_VOLUME);
    }

    @Test
    void aLateOrderToDeleteMissesWhatWasRestored() {
        trash(5000).orThrow();
        apply(new VolumeCommand.RestoreVolume(ID, "vm1")).orThrow();
        MetaState restored = state;
        apply(new VolumeCommand.PurgeVolume(ID, 5000)).orThrow();
        assertThat(state).isEqualTo(restored);
        trash(6000).orThrow();
        apply(new VolumeCommand.PurgeVolume(ID, 5000)).orThrow();
        assertThat(image().volumes().get(ID).state()).isEqualTo(Volume.State.AVAILABLE);
    }
}
