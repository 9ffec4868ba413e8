package io.mirach.server.metadata;

import static io.mirach.server.metadata.BackupSite.MINUTE;
import static io.mirach.server.metadata.BackupSite.RULES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.backup.InheritedDamage;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Retention;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackupChangesTest {
    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final long schedule = site.schedule(RULES, db);

    private List<Long> kept(VolumeId volume) {
        return site.chain(volume).kept().stream().map(Chain.Kept::number).toList();
    }

    @Test
    void thePreviousSnapshotGoesOnlyWithThePublication() {
        site.backUp(schedule);
        long first = site.snapshots(db).get(0);
        long attempt = site.begin(schedule);
        assertThat(site.snapshots(db))
                .hasSize(2)
                .allSatisfy(
                        id ->
                                assertThat(
                                                site.log(
                                                                new SnapshotCommand.DeleteSnapshot(
                                                                        db, id, 0))
                                                        .code())
                                        .isEqualTo(ErrorCode.SNAPSHOT_PROTECTED));
        site.publish(schedule, attempt, Optional.empty());
        assertThat(site.snapshots(db)).hasSize(1).doesNotContain(first);
    }

    @Test
    void theNextAttemptKeepsFinishedRegionsAndTheOlderOneIsRefused() {
        long first = site.begin(schedule);
        Region region = new Region(0, "digest", 1, List.of(new Piece(1, first, 1, 1, 1, 0)));
        site.report(new JobStep.Uploaded(schedule, first, site.chain(db).id(), List.of(region)))
                .orThrow();
        site.change(new BackupChange.Attempt(schedule, first, "other"));
        assertThat(site.tried(new BackupChange.Attempt(schedule, first, "third")))
                .isEqualTo(ErrorCode.FENCED);
        assertThat(site.report(new JobStep.Complete(schedule, first)).code())
                .isEqualTo(ErrorCode.FENCED);
        assertThat(site.backups().schedules().get(schedule).uploads().get(0).regions())
                .containsExactly(region);
    }

    @Test
    void aChainGetsOneRandomKey() {
        Function<String, ErrorCode> wrap =
                check ->
                        site.report(
                                        new JobStep.Wrapped(
                                                site.chain(db).id(),
                                                new WrappedChainKey(
                                                        1,
                                                        0,
                                                        new WrappedKey(
                                                                BackupSite.KEY, check, check))))
                                .code();
        assertThat(Stream.of("a", "a", "b").map(wrap))
                .containsExactly(ErrorCode.OK, ErrorCode.OK, ErrorCode.FENCED);
    }

    @Test
    void aSetExpiresTogetherButNotWhileItIsRestoredOrLocked() {
        VolumeId log = site.create("log");
        long set =
                site.schedule(
                        List.of(RULES.get(0), new BackupRule(60 * MINUTE, 120 * MINUTE, true)),
                        db,
                        log);
        assertThat(site.backUp(set).get(0).lockedUntilMs()).isEqualTo(site.nowMs + 120 * MINUTE);
        Backup second = site.backUp(set).get(0);
        assertThat(second.lockedUntilMs()).isZero();
        site.follow(false, List.of(second), Optional.empty());
        IntStream.range(0, 5).forEach(i -> site.backUp(set));
        assertThat(kept(db)).containsExactly(1L, 2L, 5L, 6L, 7L).isEqualTo(kept(log));
        assertThat(site.chain(db).expired()).containsExactly(3L, 4L);
        assertThat(
                        site.tried(
                                new BackupChange.RemoveBackup(
                                        new BackupId(site.chain(db).id(), 1), site.nowMs)))
                .isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aRestoreIsRefusedIfItsBackupExpiredWhileItWasLookedUp() {
        List<Backup> found = site.backUp(schedule);
        IntStream.range(0, 5).forEach(i -> site.backUp(schedule));
        assertThat(kept(db)).doesNotContain(1L);

        assertThatThrownBy(() -> site.follow(false, found, Optional.empty()))
                .hasMessageContaining("backup 1 of db");
        assertThat(site.backups().followers()).isEmpty();
    }

    @Test
    void damageThatIsFoundDuringABackupIsMendedByTheOneAfter() {
        site.backUp(schedule);
        long attempt = site.begin(schedule);
        site.report(
                        new JobStep.ChoreDone(
                                site.chain(db).id(),
                                BackupJob.Chore.VERIFY,
                                1,
                                List.of(1L),
                                List.of(0),
                                1))
                .orThrow();
        site.publish(schedule, attempt, Optional.empty());
        site.backUp(schedule);
        assertThat(site.chain(db).kept())
                .extracting(Chain.Kept::damaged)
                .containsExactly(true, true, false);
    }

    @Test
    void aBackupThatWouldInheritDamageStartsAgain() {
        site.backUp(schedule);
        JobStep complete = new JobStep.Complete(schedule, site.begin(schedule));
        assertThat(InheritedDamage.instead(site.backups(), complete)).isEmpty();
        site.report(JobStep.ChoreDone.damage(site.chain(db).id(), Set.of(1L), Set.of(0))).orThrow();
        var again = InheritedDamage.instead(site.backups(), complete);
        assertThat(again).isPresent();
        site.report(again.orElseThrow()).orThrow();
        site.settle();

        long attempt = site.begin(schedule);
        assertThat(InheritedDamage.instead(site.backups(), new JobStep.Complete(schedule, attempt)))
                .isEmpty();
        site.publish(schedule, attempt, Optional.empty());
        assertThat(kept(db)).containsExactly(1L, 3L);
        assertThat(site.chain(db).damaged()).containsExactly(1L);
    }

    @Test
    void aDeletedVolumeKeepsItsBackups() {
        site.backUp(schedule);
        site.begin(schedule);
        site.log(new VolumeCommand.TrashVolume(db, false, 0, MINUTE)).orThrow();
        assertThat(site.snapshots(db)).isEmpty();
        assertThat(site.backups().schedules()).isEmpty();
        assertThat(site.backups().chainsOf(db).get(0).kept()).hasSize(1);
    }

    @Test
    void afterTheRecoveryOfAGroupNothingIsBuiltOnItsSnapshots() {
        site.backUp(schedule);
        long attempt = site.begin(schedule);
        site.recoverGroup();
        assertThat(site.report(new JobStep.Complete(schedule, attempt)).code())
                .isEqualTo(ErrorCode.FENCED);
        assertThat(site.chain(db).base()).isEmpty();
        assertThat(site.backUp(schedule).get(0).id().number()).isEqualTo(3);
    }

    @Test
    void afterTheRecoveryOfTheMetaGroupANewChainBegins() {
        UUID old = site.backUp(schedule).get(0).id().chain();
        site.recoverMeta();
        assertThat(site.backUp(schedule).get(0).id().chain()).isNotEqualTo(old);
        assertThat(site.tried(new BackupChange.OrderSweep(old))).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aMovedVolumeIsNotBackedUpUnderItsFormerProjectsKey() {
        UUID old = site.backUp(schedule).get(0).id().chain();
        site.state =
                site.state.with(
                        ImageEdit.put(
                                site.image(),
                                new Project("bank", Project.Quota.NONE, Optional.empty())),
                        site.state.counters());
        site.log(
                        new VolumeCommand.SetLabels(
                                db,
                                new VolumeLabels.Change(Optional.of("bank"), Map.of(), List.of())))
                .orThrow();
        assertThat(site.tried(new BackupChange.Begin(schedule, site.nowMs + MINUTE, site.seed)))
                .isEqualTo(ErrorCode.NO_SUCH_KEY);
        site.addKey("file-" + "1".repeat(32), "bank", Optional.empty());
        assertThat(site.backUp(schedule).get(0).id().chain()).isNotEqualTo(old);

        site.log(new VolumeCommand.DeleteVolume(db)).orThrow();
        assertThat(site.log(new VolumeCommand.RemoveProject("bank")).detail())
                .contains("has backups");
    }

    @Test
    void aVolumeIsNotShreddedWhileItHasBackupsUnderItsProjectsKey() {
        site.backUp(schedule);
        site.addKey("file-" + "1".repeat(32), "default", Optional.of(db));
        site.backUp(schedule);
        assertThat(
                        site.tried(
                                new BackupChange.OrderErasure(
                                        "default", Optional.of(db), Optional.of("db"), "admin", 0)))
                .isEqualTo(ErrorCode.CONFLICT);
        long erasure =
                site.change(
                        new BackupChange.OrderErasure(
                                "default", Optional.empty(), Optional.empty(), "admin", 0));
        assertThat(site.backups().erasure(erasure).chains()).hasSize(2);
        assertThat(site.backups().schedules()).isEmpty();
    }

    @Test
    void aDemotedVolumeGetsOneLastBackupAndCannotChange() {
        site.backUp(schedule);
        site.change(new BackupChange.Demote(db, true));
        assertThat(site.backUp(schedule).get(0).last()).isTrue();
        assertThat(
                        Retention.isDue(
                                site.backups(),
                                site.backups().schedules().get(schedule),
                                site.nowMs + 9 * MINUTE))
                .isFalse();
        assertThat(site.attach(db)).isEqualTo(ErrorCode.CONFLICT);
        assertThat(
                        site.log(
                                        new SnapshotCommand.RollBack(
                                                db, site.snapshots(db).get(0), Optional.empty(), 0))
                                .code())
                .isEqualTo(ErrorCode.CONFLICT);
        site.change(new BackupChange.Demote(db, false));
        assertThat(site.attach(db)).isEqualTo(ErrorCode.OK);
        assertThat(site.tried(new BackupChange.Demote(db, true)))
                .isEqualTo(ErrorCode.VOLUME_IN_USE);
    }
}
