package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Attachment;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.HeldBackup;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.Successor;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Schedule;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StandbyChangesTest {
    private final BackupSite paris = new BackupSite(1);
    private final BackupSite lyon = new BackupSite(2);
    private final VolumeId db = paris.create("db");
    private final long schedule = paris.schedule(BackupSite.RULES, db);
    private final List<Backup> first = paris.backUp(schedule);
    private final long standby = lyon.follow(true, first, Optional.empty()).id();
    private final VolumeId copy = lyon.backups().follower(standby).volumes().get(0);

    @Test
    void nobodyButItsWorkerGetsAtAStandby() {
        lyon.apply(standby, first);
        lyon.log(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("gw1"))).orThrow();
        lyon.report(new JobStep.Claimed(standby, 3, "proof", List.of(1L << 30))).orThrow();
        assertThat(
                        Stream.<MetaCommand>of(
                                MetaFixtures.attach(
                                        copy.value(), "worker", "a guest of the same gateway"),
                                MetaFixtures.orderHost(
                                        copy,
                                        "nqn.2014-08.org.example:host",
                                        Attachment.Mode.READ_ONLY,
                                        true,
                                        "gw1"),
                                new SnapshotCommand.CreateSnapshot(copy, "half", 0, false),
                                new VolumeCommand.ResizeVolume(copy, 1 << 20, true, false),
                                new VolumeCommand.TrashVolume(copy, true, 0, 1)))
                .allSatisfy(
                        command -> assertThat(lyon.log(command).detail()).contains("is a standby"));
    }

    @Test
    void aPromotionUndoesWhatWasHalfAppliedAndBacksUpBeforeAnybodyWrites() {
        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.CONFLICT);
        lyon.apply(standby, first);
        long checked = lyon.snapshots(copy).get(0);
        paris.log(new VolumeCommand.ResizeVolume(db, 2L << 30, false, false)).orThrow();
        paris.settle();
        JobStep.Applied late = lyon.fill(standby, paris.backUp(schedule));

        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.OK);
        assertThat(lyon.report(late).code()).isEqualTo(ErrorCode.FENCED);
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.CONFLICT);
        lyon.settle();

        assertThat(lyon.volume(copy).sizeBytes()).isEqualTo(1 << 30);
        Schedule.Upload upload = lyon.backups().schedulesOf(copy).get(0).uploads().get(0);
        assertThat(upload.backup().terms().origin()).contains(first.get(0).id());
        assertThat(
                        lyon.volume(copy)
                                .snapshot(upload.snapshot())
                                .orElseThrow()
                                .base()
                                .orElseThrow()
                                .snapshot())
                .isEqualTo(checked);
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aWorkerThatWakesUpLateCannotAttachAVolumeThatHasOpened() {
        lyon.apply(standby, first);
        lyon.promote(standby);
        lyon.settle();
        assertThat(lyon.log(BackupSite.attachAsWorker(copy)).code()).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void whatWasCheckedUnderALostAttachmentDoesNotCount() {
        JobStep.Applied applied = lyon.fill(standby, first);
        lyon.log(BackupSite.attachAsWorker(copy)).orThrow();
        assertThat(lyon.report(applied).code()).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void aSnapshotThatIsGivenUpLeavesTheOlderOne() {
        lyon.apply(standby, first);
        List<Long> before = lyon.snapshots(copy);
        lyon.report(lyon.fill(standby, paris.backUp(schedule))).orThrow();
        lyon.log(new SnapshotCommand.AbortSnapshot(copy, lyon.snapshots(copy).get(1))).orThrow();
        assertThat(lyon.snapshots(copy)).isEqualTo(before);
        assertThat(lyon.backups().follower(standby).numbers()).containsExactly(1L);
    }

    @Test
    void afterTheRecoveryOfAGroupItIsCheckedAgain() {
        lyon.apply(standby, first);
        lyon.recoverGroup();
        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.CONFLICT);
        lyon.apply(standby, first);
        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void afterTheRecoveryOfTheMetaGroupItIsNeitherWrittenNorRolledBack() {
        lyon.apply(standby, first);
        lyon.recoverMeta();
        LayerId head = lyon.volume(copy).head();
        assertThat(lyon.report(new JobStep.Claimed(standby, 3, "proof", List.of(1L << 30))).code())
                .isEqualTo(ErrorCode.FENCED);
        lyon.change(new BackupChange.StopFollowing(standby));
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.OK);
        assertThat(lyon.volume(copy).head()).isEqualTo(head);
    }

    @Test
    void failingBackBuildsOnTheCommonSnapshotAndKeepsTheOwnContent() {
        long common = paris.snapshots(db).get(0);
        lyon.apply(standby, first);
        lyon.promote(standby);
        lyon.settle();
        List<Backup> promoted = lyon.backUp(lyon.backups().schedulesOf(copy).get(0).id());
        paris.publish(
                schedule,
                paris.begin(schedule),
                Optional.of(new Successor(promoted.get(0).id().chain(), 1)));
        paris.backUp(schedule);
        long own = paris.volume(db).head().value();

        Follower back = paris.follow(true, promoted, Optional.of(db));
        assertThat(back.members().get(0).content().base())
                .contains(new HeldBackup(common, 1, "digest"));
        assertThat(paris.snapshots(db)).containsExactly(common, own);
        paris.apply(back.id(), promoted);
        assertThat(paris.snapshots(db)).hasSize(2).contains(own).doesNotContain(common);
    }

    @Test
    void aRestoreOpensOnlyWhenCompleteAndLeavesNoVolumeIfItFails() {
        Follower failing = paris.follow(false, first, Optional.empty());
        paris.fill(failing.id(), first);
        paris.report(
                        new JobStep.Unrestorable(
                                failing.id(), 1, new Problem("BACKUP_DAMAGED", "", "")))
                .orThrow();
        paris.settle();
        assertThat(paris.image().volumeNamed("copy-db")).isEmpty();

        Follower restore = paris.follow(false, first, Optional.empty());
        assertThat(paris.attach(restore.volumes().get(0))).isEqualTo(ErrorCode.CONFLICT);
        paris.apply(restore.id(), first);
        paris.change(new BackupChange.StopFollowing(restore.id()));
        assertThat(paris.attach(restore.volumes().get(0))).isEqualTo(ErrorCode.OK);
    }
}
