package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Successor;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Reopening;
import io.mirach.server.metadata.backup.SplitBrains;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HandoverChangesTest {
    private static final Successor RIVAL = new Successor(new UUID(9, 9), 1);

    private final BackupSite paris = new BackupSite(1);
    private final VolumeId db = paris.create("db");
    private final long schedule = paris.schedule(BackupSite.RULES, db);
    private final List<Backup> first = paris.backUp(schedule);

    private BackupJob.Watch watch() {
        return SplitBrains.watch(paris.backups(), paris.chain(db));
    }

    private BackupChange reopening() {
        return new BackupChange.Reopen(db, Reopening.toMark(paris.backups(), db).get("paris"));
    }

    @Test
    void aVolumeStaysDemotedIfItsFinalBackupBeganAfterTheMarks() {
        paris.change(new BackupChange.Demote(db, true));
        BackupChange early = reopening();
        paris.backUp(schedule);

        assertThat(paris.tried(early)).isEqualTo(ErrorCode.FENCED);
        assertThat(paris.attach(db)).isEqualTo(ErrorCode.CONFLICT);
        paris.change(reopening());
        assertThat(paris.attach(db)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void undoingADemotionMarksAllBackupsOfAFrozenChain() {
        paris.change(new BackupChange.Demote(db, true));
        paris.recoverMeta();

        // The survivor may have missed the final backup, whatever its number.
        assertThat(Reopening.toMark(paris.backups(), db).get("paris"))
                .hasSize(2)
                .anyMatch(
                        mark ->
                                mark.chain().equals(first.get(0).id().chain())
                                        && mark.number() > 1L << 50);
        paris.change(reopening());
        assertThat(paris.attach(db)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aSplitBrainOutlastsARecoveryUntilItIsDismissed() {
        paris.publish(schedule, paris.begin(schedule), Optional.of(RIVAL));
        paris.recoverMeta();
        assertThat(paris.chain(db).split().map(Chain.Split::successor)).contains(RIVAL.chain());
        assertThat(watch().earlier()).containsExactly(first.get(0).id().chain());

        paris.change(new BackupChange.DismissSuccessor(db, RIVAL.chain()));
        paris.report(new JobStep.SuccessorFound(paris.chain(db).id(), RIVAL)).orThrow();
        assertThat(paris.chain(db).split()).isEmpty();
        assertThat(watch().ignored()).contains(RIVAL.chain());
    }

    @Test
    void aVolumeThatIsPromotedWithoutAKeyIsBackedUpOnceItHasOne() {
        paris.log(
                        new ReplayOnly.SetProject(
                                "far",
                                new Project.QuotaChange(
                                        Optional.empty(), Optional.empty(), Optional.empty())))
                .orThrow();
        long standby =
                paris.change(
                        new BackupChange.Follow(
                                "paris",
                                true,
                                List.of(
                                        new BackupChange.Target(
                                                first.get(0),
                                                Optional.empty(),
                                                "copy",
                                                "far",
                                                MetaFixtures.slots(),
                                                Optional.empty())),
                                paris.nowMs));
        paris.settle();
        paris.apply(standby, first);
        VolumeId copy = paris.backups().follower(standby).volumes().get(0);
        paris.change(
                new BackupChange.PromoteAwaitingKeys(
                        new BackupChange.Promote(standby, List.of(1L), paris.nowMs, paris.seed)));
        paris.settle();
        UUID announced = paris.chain(copy).id();
        long waiting = paris.backups().schedulesOf(copy).get(0).id();
        assertThat(paris.tried(new BackupChange.Begin(waiting, paris.nowMs, paris.seed)))
                .isEqualTo(ErrorCode.NO_SUCH_KEY);

        String key = "file-" + "1".repeat(32);
        paris.addKey(key, "far", Optional.empty());
        Backup backup = paris.backUp(waiting).get(0);
        assertThat(backup.id().chain()).isEqualTo(announced);
        assertThat(backup.terms().key()).isEqualTo(key);
        assertThat(backup.terms().origin()).contains(first.get(0).id());
    }
}
