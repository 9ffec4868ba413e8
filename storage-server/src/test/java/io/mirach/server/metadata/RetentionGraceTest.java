package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.BackupSite.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ExpiringView;
import io.mirach.admin.SchedulePreview;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.Json;
import io.mirach.server.admin.backup.ScheduleComparison;
import io.mirach.server.admin.volume.SnapshotRescheduling;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.placement.Upkeep;
import io.mirach.server.time.AgreedTime;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionGraceTest {
    private static final long DAY = 1440 * MINUTE;
    private static final BackupRule LONG = new BackupRule(10 * MINUTE, 7 * DAY, false);
    private static final BackupRule DAILY = new BackupRule(DAY, 30 * DAY, false);

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final VolumeId log = site.create("log");

    @BeforeEach
    void takeFiveBackups() {
        long schedule = site.schedule(List.of(LONG), db, log);
        for (int i = 0; i < 5; i++) {
            site.backUp(schedule);
            site.nowMs += 10 * MINUTE;
        }
    }

    private SchedulePreview reschedule(
            BackupRule rule, Optional<Long> graceMs, VolumeId... volumes) {
        Backups before = site.backups();
        var plain =
                new BackupChange.SetSchedule(
                        List.of(volumes), "paris", List.of(rule), false, site.nowMs, site.seed);
        site.change(new BackupChange.Reschedule(plain, graceMs));
        return new ScheduleComparison(before, site.backups(), site.nowMs).preview();
    }

    private AgreedTime agreed() {
        return new AgreedTime(AgreedTime.State.AGREED, site.nowMs, site.nowMs, site.nowMs, 0);
    }

    /** Takes a backup that much later; returns how many of the first five are left. */
    private long leftAfter(long ms) {
        site.nowMs += ms;
        site.change(new BackupChange.OrderBackup(site.chain(db).id()));
        site.backUp(site.backups().schedulesOf(db).get(0).id());
        return site.chain(db).kept().stream().filter(each -> each.number() <= 5).count();
    }

    @Test
    void whatThePreviewNamesExpiresOnlyAfterTheGracePeriod() {
        SchedulePreview preview = reschedule(DAILY, Optional.empty(), db, log);
        assertThat(preview.expiring()).map(ExpiringView::count).containsExactly(4, 4);
        assertThat(preview.graceUntilMs()).contains(site.nowMs + DAY);
        assertThat(preview.separated()).isEmpty();
        assertThat(leftAfter(DAY - 2 * MINUTE)).isEqualTo(5);
        assertThat(leftAfter(0)).isEqualTo(1);
    }

    @Test
    void aSplitGroupIsNamedAndTheChangeCanBeUndone() {
        SchedulePreview preview = reschedule(DAILY, Optional.empty(), db);
        assertThat(preview.separated()).containsExactly("db", "log");
        assertThat(preview.undo())
                .containsExactly("mirach backup schedule db log --to paris --every 10m --keep 7d");
        assertThat(leftAfter(0)).isEqualTo(5);
        assertThat(reschedule(LONG, Optional.empty(), db, log).expiring()).isEmpty();
        assertThat(leftAfter(2 * DAY)).isEqualTo(5);
    }

    @Test
    void furtherChangesAndAnotherGroupKeepTheFirstGracePeriod() {
        VolumeId web = site.create("web");
        for (int days = 30; days > 10; days--) {
            reschedule(
                    new BackupRule(DAY, days * DAY, false),
                    Optional.empty(),
                    days % 2 == 0 ? web : log,
                    db);
            assertThat(leftAfter(0)).isEqualTo(5);
        }
        assertThat(leftAfter(DAY)).isEqualTo(1);
    }

    @Test
    void aGracePeriodCanBeEnded() {
        reschedule(DAILY, Optional.empty(), db);
        SchedulePreview preview = reschedule(DAILY, Optional.of(0L), db);
        assertThat(preview.expiring()).hasSize(1);
        assertThat(preview.undo()).isEmpty();
        assertThat(preview.graceUntilMs()).isEmpty();
        assertThat(leftAfter(0)).isEqualTo(1);
    }

    @Test
    void aLongerRetentionNeedsNone() {
        assertThat(
                        reschedule(
                                        new BackupRule(10 * MINUTE, 8 * DAY, false),
                                        Optional.empty(),
                                        db,
                                        log)
                                .graceUntilMs())
                .isEmpty();
    }

    @Test
    void theReleasedCommandKeepsItsEffectAndItsRecord() {
        site.schedule(List.of(DAILY), db, log);
        assertThat(Json.mapper().valueToTree(site.backups().schedules()).toString())
                .doesNotContain("grace", "policies");
        assertThat(leftAfter(0)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void snapshotsHaveOneToo(boolean wasOff) {
        for (int i = 0; i < 5; i++) {
            site.log(new SnapshotCommand.CreateSnapshot(db, "s" + i, site.nowMs, true)).orThrow();
            site.settle();
            site.nowMs += 60 * MINUTE;
        }
        var hourly = scheduleWith(List.of(new SnapshotSchedule.Rule(60 * MINUTE, 7 * DAY)));
        site.log(new VolumeCommand.SetSchedule(db, Optional.of(hourly).filter(any -> !wasOff)))
                .orThrow();
        var change =
                new SnapshotRescheduling(
                        site.volume(db),
                        Optional.of(scheduleWith(List.of(DAILY.periods()))),
                        Optional.empty(),
                        agreed());
        assertThat(change.preview(site.image()).expiring())
                .map(ExpiringView::count)
                .containsExactly(4);

        var command = new VolumeCommand.SetSchedule(db, change.next());

        site.log(command).orThrow();
        SnapshotSchedule stored = site.volume(db).lifecycle().schedule().orElseThrow();
        assertThat(Upkeep.expired(stored, site.image(), site.volume(db), site.nowMs + DAY - 1))
                .isEmpty();
        assertThat(Upkeep.expired(stored, site.image(), site.volume(db), site.nowMs + DAY))
                .hasSize(4);
    }
}
