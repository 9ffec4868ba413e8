package io.mirach.server.metadata;

import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RetentionChangesTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final long DATE = 100_000;

    private MetaState state =
            MetaFixtures.after(form(), create("vm1"), new VolumeCommand.VolumeOpened(ID));

    private MetaReply apply(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        if (transition.reply().code() != ErrorCode.OK) {
            assertThat(transition.next()).as("a refusal changes nothing").isEqualTo(state);
        }
        state = transition.next();
        return transition.reply();
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private Volume volume() {
        return image().volumes().get(ID);
    }

    private long take(String name) {
        long id = apply(new SnapshotCommand.CreateSnapshot(ID, name, 0, false)).orThrow().id();
        apply(new SnapshotCommand.LayerSealed(ID, id)).orThrow();
        return id;
    }

    private ErrorCode delete(long snapshot, long atMs) {
        return apply(new SnapshotCommand.DeleteSnapshot(ID, snapshot, atMs)).code();
    }

    private ErrorCode protect(long snapshot, boolean untilTakenAway, long untilMs, long atMs) {
        return apply(
                        new SnapshotCommand.ProtectSnapshot(
                                ID, snapshot, new Protection(untilTakenAway, untilMs), atMs))
                .code();
    }

    @Test
    void aDeletedSnapshotIsOutOfSightAtOnceAndLeavesOnceTheGroupsForgotIt() {
        long one = take("one");
        long two = take("two");
        assertThat(delete(one, 0)).isEqualTo(ErrorCode.OK);
        assertThat(volume().snapshotNamed("one")).isEmpty();
        assertThat(delete(one, 0)).isEqualTo(ErrorCode.NO_SUCH_SNAPSHOT);
        long again = take("one");
        assertThat(image().unneededSnapshots(volume())).containsExactly(one);
        apply(new SnapshotCommand.SnapshotsForgotten(ID, List.of(one, two))).orThrow();
        assertThat(volume().snapshots())
                .as("never one that users know of")
                .extracting(Snapshot::id)
                .containsExactly(two, again);
        MetaState before = state;
        apply(new SnapshotCommand.SnapshotsForgotten(ID, List.of(one))).orThrow();
        assertThat(state).as("a late copy changes nothing").isEqualTo(before);
    }

    @Test
    void aSnapshotThatIsBeingTakenIsNotDeletedAndOneGivenUpLeavesAfterItsSeals() {
        long one = apply(new SnapshotCommand.CreateSnapshot(ID, "one", 0, false)).orThrow().id();
        assertThat(delete(one, 0)).isEqualTo(ErrorCode.SNAPSHOT_NOT_READY);
        apply(new SnapshotCommand.AbortSnapshot(ID, one)).orThrow();
        assertThat(image().unneededSnapshots(volume())).as("seals may come yet").isEmpty();
        apply(new SnapshotCommand.LayerSealed(ID, one)).orThrow();
        assertThat(image().unneededSnapshots(volume())).containsExactly(one);
    }

    @Test
    void whereLayersPartASnapshotStaysUntilOneWayIsLeft() {
        long one = take("one");
        long two = take("two");
        apply(new SnapshotCommand.RollBack(ID, one, Optional.empty(), 0)).orThrow();
        assertThat(delete(one, 0)).isEqualTo(ErrorCode.OK);
        assertThat(image().unneededSnapshots(volume())).as("two ways, and a seal").isEmpty();
        apply(new SnapshotCommand.LayerSealed(ID, 3)).orThrow();
        assertThat(image().unneededSnapshots(volume())).containsExactly(3L);
        assertThat(delete(two, 0)).isEqualTo(ErrorCode.OK);
        assertThat(image().unneededSnapshots(volume())).containsExactly(one, two, 3L);
        apply(new SnapshotCommand.SnapshotsForgotten(ID, List.of(one, two, 3L))).orThrow();
        assertThat(volume().snapshots()).isEmpty();
        assertThat(volume().tree().underHead()).isEmpty();
        assertThat(volume().firstLayer()).isEqualTo(volume().head());
    }

    @Test
    void aSnapshotStaysUntilAllGroupsHaveRolledBackToIt() {
        long one = take("one");
        apply(new SnapshotCommand.RollBack(ID, one, Optional.of("before"), 0)).orThrow();
        apply(new SnapshotCommand.LayerSealed(ID, 2)).orThrow();
        apply(new SnapshotCommand.RollBack(ID, 2, Optional.empty(), 0)).orThrow();
        assertThat(delete(2, 0)).isEqualTo(ErrorCode.OK);
        assertThat(image().unneededSnapshots(volume())).isEmpty();
        apply(new SnapshotCommand.LayerSealed(ID, 3)).orThrow();
        assertThat(image().unneededSnapshots(volume())).containsExactly(2L, 3L);
    }

    @Test
    void aProtectedSnapshotIsDeletedByNobodyAlsoNotWithItsVolume() {
        long one = take("one");
        assertThat(protect(one, true, 0, 0)).isEqualTo(ErrorCode.OK);
        MetaReply refusal = apply(new SnapshotCommand.DeleteSnapshot(ID, one, Long.MAX_VALUE));
        assertThat(refusal.code()).isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
        assertThat(refusal.remedy()).isEqualTo("mirach snapshot protect vm1@one --off");
        assertThat(apply(new VolumeCommand.DeleteVolumeAndSnapshots(ID, 0)).code())
                .isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
        assertThat(protect(one, false, 0, 0)).isEqualTo(ErrorCode.OK);
        assertThat(apply(new VolumeCommand.DeleteVolumeAndSnapshots(ID, 0)).code())
                .isEqualTo(ErrorCode.OK);
    }

    @Test
    void aLockEndsByItselfAndNotBefore() {
        long one = take("one");
        assertThat(protect(one, false, DATE, 0)).isEqualTo(ErrorCode.OK);
        assertThat(protect(one, false, 0, DATE - 1)).isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
        assertThat(protect(one, true, DATE - 1, DATE - 1))
                .as("an earlier date")
                .isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
        assertThat(protect(one, true, DATE, DATE - 1)).isEqualTo(ErrorCode.OK);
        assertThat(protect(one, false, DATE + 1, DATE - 1)).isEqualTo(ErrorCode.OK);
        assertThat(delete(one, DATE)).isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
        assertThat(apply(new VolumeCommand.DeleteVolumeAndSnapshots(ID, DATE)).code())
                .isEqualTo(ErrorCode.SNAPSHOT_PROTECTED);
        assertThat(delete(one, DATE + 1)).isEqualTo(ErrorCode.OK);
    }
}
