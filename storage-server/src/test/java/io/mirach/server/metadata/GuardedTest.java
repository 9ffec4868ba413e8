package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.BackupSite.RULES;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterLevel;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.placement.Upkeep;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GuardedTest {
    private static final long VOLUME_BYTES = 1 << 30;

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final long schedule = site.schedule(RULES, db);

    /** The project may keep one snapshot, and one volume's worth of trash. */
    private void start(int level) {
        site.state = site.state.with(new ClusterLevel(level, level));
        site.log(
                        new ReplayOnly.SetProject(
                                "default",
                                new Project.QuotaChange(
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.of(1L),
                                        Optional.of(VOLUME_BYTES),
                                        Optional.empty(),
                                        Optional.empty())))
                .orThrow();
        site.backUp(schedule);
    }

    private ErrorCode request(MetaCommand request) {
        MetaCommand entry = Guarded.ifNeeded(request, site.state);
        assertThat(entry.level()).isLessThanOrEqualTo(site.state.level().inForce());
        ErrorCode code = site.log(entry).code();
        site.settle();
        return code;
    }

    private long base() {
        return site.chain(db).base().orElseThrow().snapshot();
    }

    private MetaCommand protection(long snapshot, boolean on) {
        return new SnapshotCommand.ProtectSnapshot(db, snapshot, new Protection(on, 0), site.nowMs);
    }

    private MetaCommand cloneOfBase(String name) {
        return cloneOf(db, base(), name);
    }

    private MetaCommand cloneOf(VolumeId parent, long snapshot, String name) {
        return new VolumeCommand.CloneVolume(
                parent, snapshot, false, name, VOLUME_BYTES, site.nowMs, Optional.empty());
    }

    private long snapshot(VolumeId volume, String name, boolean scheduled) {
        long id =
                site.log(new SnapshotCommand.CreateSnapshot(volume, name, 0, scheduled))
                        .orThrow()
                        .id();
        site.settle();
        return id;
    }

    @Test
    void aRecoveryKeepsTheSnapshotsOfARunningBackup() {
        start(6);
        site.begin(schedule);
        List<Long> both = site.snapshots(db);

        assertThat(request(site.groupRecovery())).isEqualTo(ErrorCode.OK);
        site.backUp(schedule);
        site.backUp(schedule);

        assertThat(site.snapshots(db)).hasSize(3).startsWith(both.get(0), both.get(1));
    }

    @Test
    void aRecoveryGivesUpASnapshotThatIsNotYetTaken() {
        start(6);
        long base = base();
        site.change(new BackupChange.Begin(schedule, site.nowMs + BackupSite.MINUTE, site.seed));
        assertThat(site.snapshots(db)).hasSize(2);

        assertThat(request(site.groupRecovery())).isEqualTo(ErrorCode.OK);

        assertThat(site.snapshots(db)).containsExactly(base);
    }

    @Test
    void releasedCommandsKeepTheirEffect() {
        start(6);
        site.log(protection(base(), true)).orThrow();
        site.backUp(schedule);
        site.log(protection(base(), true)).orThrow();
        List<Long> kept = site.snapshots(db);
        site.begin(schedule);

        site.recoverGroup();

        assertThat(site.snapshots(db)).isEqualTo(kept);
    }

    @Test
    void aProtectedSnapshotOfABackupCountsAgainstTheQuota() {
        start(6);
        long first = base();
        site.begin(schedule);
        assertThat(request(protection(first, true))).isEqualTo(ErrorCode.OK);
        site.publish(
                schedule,
                site.backups().schedules().get(schedule).run().orElseThrow().attempt(),
                Optional.empty());

        assertThat(request(protection(base(), true))).isEqualTo(ErrorCode.OVER_QUOTA);

        request(protection(first, false));
        request(new SnapshotCommand.DeleteSnapshot(db, first, site.nowMs));
        assertThat(request(protection(base(), true))).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aFullTrashDoesNotStopTheCloneOfABackupsSnapshot() {
        start(7);
        site.log(new VolumeCommand.TrashVolume(site.create("other"), false, site.nowMs, 1000))
                .orThrow();

        assertThat(request(cloneOfBase("a"))).isEqualTo(ErrorCode.OK);
        site.backUp(schedule);
        assertThat(request(cloneOfBase("b"))).isEqualTo(ErrorCode.OVER_QUOTA);
    }

    @Test
    void aClonedSnapshotOfABackupCountsAsTrashAtOnce() {
        start(6);
        VolumeId other = site.create("other");

        assertThat(request(cloneOfBase("a"))).isEqualTo(ErrorCode.OK);
        assertThat(request(cloneOfBase("b"))).as("the same snapshot").isEqualTo(ErrorCode.OK);
        assertThat(request(new VolumeCommand.TrashVolume(other, false, site.nowMs, 1000)))
                .isEqualTo(ErrorCode.OVER_QUOTA);
        site.backUp(schedule);
        assertThat(request(cloneOfBase("c"))).isEqualTo(ErrorCode.OVER_QUOTA);
    }

    @Test
    void aScheduleKeepsATwinWhileClonedSnapshotsOfBackupsFillTheTrash() {
        VolumeId golden = site.create("golden");
        long twin = snapshot(golden, "hourly", true);
        long source = snapshot(golden, "own", false);
        site.log(cloneOf(golden, twin, "first")).orThrow();
        site.settle();
        site.log(new CloneOnTwin(cloneOf(golden, source, "second"), twin, source, List.of()))
                .orThrow();
        site.settle();
        VolumeId first = site.image().volumeNamed("first").orElseThrow().id();
        site.log(new VolumeCommand.DeleteVolumeAndSnapshots(first, site.nowMs)).orThrow();
        site.log(new VolumeCommand.VolumeDropped(first)).orThrow();
        start(6);
        long hourMs = 60 * BackupSite.MINUTE;
        var hourly = scheduleWith(List.of(new SnapshotSchedule.Rule(hourMs, 2 * hourMs)));
        assertThat(Upkeep.expired(hourly, site.image(), site.volume(golden), site.nowMs))
                .hasSize(1);

        assertThat(request(cloneOfBase("drill"))).isEqualTo(ErrorCode.OK);

        assertThat(Upkeep.expired(hourly, site.image(), site.volume(golden), site.nowMs)).isEmpty();
    }

    @Test
    void ofTwoConcurrentRequestsOnlyOneGetsTheLastOfAQuota() {
        start(6);
        site.begin(schedule);
        List<MetaCommand> entries =
                site.snapshots(db).stream()
                        .map(id -> Guarded.ifNeeded(protection(id, true), site.state))
                        .toList();

        assertThat(entries.stream().map(entry -> site.log(entry).code()))
                .containsExactly(ErrorCode.OK, ErrorCode.OVER_QUOTA);
    }
}
