package io.mirach.server.placement;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.MetaFixtures.after;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.ReplayOnly;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Volumes that leave the trash are tested with the trash. */
class UpkeepTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final long NOW = 1_777_638_600_000L;
    private static final long HOUR = 3_600_000;
    private static final MetaCommand HOURLY =
            new VolumeCommand.SetSchedule(
                    ID,
                    Optional.of(scheduleWith(List.of(new SnapshotSchedule.Rule(HOUR, 2 * HOUR)))));

    private static ClusterImage image(MetaCommand... more) {
        List<MetaCommand> commands =
                new ArrayList<>(
                        List.of(form(), create("vm1"), new VolumeCommand.VolumeOpened(ID), HOURLY));
        commands.addAll(List.of(more));
        return after(commands.toArray(MetaCommand[]::new)).image().orElseThrow();
    }

    private static MetaCommand[] taken(boolean scheduled, MetaCommand... more) {
        List<MetaCommand> commands = new ArrayList<>();
        commands.add(new SnapshotCommand.CreateSnapshot(ID, "one", NOW, scheduled));
        commands.add(new SnapshotCommand.LayerSealed(ID, 1));
        commands.addAll(List.of(more));
        return commands.toArray(MetaCommand[]::new);
    }

    private static Volume volume(ClusterImage image) {
        return image.volumes().get(ID);
    }

    @Test
    void aSnapshotThatIsDueIsNamedByItsTime() {
        ClusterImage image = image();
        assertThat(WholePlan.due(image, NOW))
                .containsExactly(
                        new VolumeStep.TakeScheduled(volume(image), "2026-05-01t12.30.00z", NOW));
    }

    @Test
    void whatTheScheduleHasTakenGoesWhenItsTimeIsOver() {
        ClusterImage image = image(taken(true));
        assertThat(WholePlan.due(image, NOW + 1)).isEmpty();
        assertThat(WholePlan.due(image, NOW + 2 * HOUR))
                .contains(
                        new VolumeStep.DeleteScheduled(
                                volume(image), volume(image).snapshots().get(0), NOW + 2 * HOUR));
    }

    @Test
    void whatAUserHasTakenStaysAndDoesNotCount() {
        ClusterImage image = image(taken(false));
        assertThat(WholePlan.due(image, NOW))
                .hasSize(1)
                .first()
                .isInstanceOf(VolumeStep.TakeScheduled.class);
        assertThat(WholePlan.due(image, NOW + 9 * HOUR)).hasSize(1);
    }

    @Test
    void whatIsProtectedStays() {
        ClusterImage image =
                image(
                        taken(
                                true,
                                new SnapshotCommand.ProtectSnapshot(
                                        ID, 1, new Protection(true, 0), NOW)));
        assertThat(WholePlan.due(image, NOW + 9 * HOUR))
                .noneMatch(VolumeStep.DeleteScheduled.class::isInstance);
    }

    @Test
    void nothingIsOrderedThatWouldBeRefused() {
        ClusterImage beingTaken =
                image(new SnapshotCommand.CreateSnapshot(ID, "one", NOW - HOUR, true));
        assertThat(WholePlan.due(beingTaken, NOW)).isEmpty();
        ClusterImage full =
                image(
                        new ReplayOnly.SetProject(
                                VolumeLabels.DEFAULT_PROJECT,
                                new Project.QuotaChange(
                                        Optional.empty(), Optional.empty(), Optional.of(0L))));
        assertThat(WholePlan.due(full, NOW)).isEmpty();
    }

    @Test
    void whileExpiryIsPausedOnlyWhatWasNotToBeKeptLeavesTheTrash() {
        ClusterImage kept = image(new VolumeCommand.TrashVolume(ID, false, NOW, HOUR));
        assertThat(WholePlan.due(kept, NOW + 2 * HOUR, false)).isEmpty();
        assertThat(WholePlan.due(kept, NOW + 2 * HOUR, true)).hasSize(1);
        ClusterImage deferred = image(new VolumeCommand.TrashVolumeDeferred(ID, false, NOW, 0));
        assertThat(WholePlan.due(deferred, NOW - HOUR, false)).hasSize(1);
    }
}
