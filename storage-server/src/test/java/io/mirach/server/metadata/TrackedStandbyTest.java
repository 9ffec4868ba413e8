package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Follower;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class TrackedStandbyTest {
    private final BackupSite paris = new BackupSite(1);
    private final BackupSite lyon = new BackupSite(2);
    private final VolumeId db = paris.create("db");
    private final long schedule = paris.schedule(BackupSite.RULES, db);
    private long standby;
    private VolumeId copy;

    private static void tag(
            BackupSite site, VolumeId volume, Map<String, String> tags, String... untag) {
        site.log(
                        new VolumeCommand.SetLabels(
                                volume,
                                new VolumeLabels.Change(Optional.empty(), tags, List.of(untag))))
                .orThrow();
    }

    private void follow(boolean tracked) {
        List<Backup> first = paris.backUp(schedule);
        standby = lyon.follow(true, first, Optional.empty()).id();
        copy = lyon.backups().follower(standby).volumes().get(0);
        if (tracked) {
            lyon.change(new BackupChange.TrackStandby(standby));
        }
        lyon.apply(standby, first);
    }

    /** The standby's volume is larger than its backup, so that each phase has to wait. */
    private List<Backup> promoteUntil(Follower.Phase phase) {
        paris.log(new VolumeCommand.ResizeVolume(db, 1 << 20, true, false)).orThrow();
        paris.settle();
        List<Backup> smaller = paris.backUp(schedule);
        lyon.apply(standby, smaller);
        lyon.fill(standby, smaller);
        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.OK);
        while (lyon.backups().follower(standby).phase() != phase) {
            lyon.step();
        }
        return smaller;
    }

    private Map<String, String> tagsAfterStop() {
        lyon.change(new BackupChange.StopStandby(standby));
        lyon.settle();
        return lyon.volume(copy).lifecycle().labels().tags();
    }

    @ParameterizedTest
    @EnumSource(names = {"FENCING", "ROLLING_BACK", "SHRINKING"})
    void aRecoveryWithdrawsAPromotionUntilTheVolumeIsCheckedAgain(Follower.Phase phase) {
        follow(true);
        List<Backup> held = promoteUntil(phase);
        lyon.recoverGroup();
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.CONFLICT);
        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.CONFLICT);

        lyon.apply(standby, held);
        assertThat(lyon.promote(standby)).isEqualTo(ErrorCode.OK);
        lyon.settle();
        assertThat(lyon.volume(copy).sizeBytes()).isEqualTo(1 << 20);
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aStandbyCanBeStoppedAfterAWithdrawnPromotionHasShrunkIt() {
        follow(true);
        promoteUntil(Follower.Phase.SHRINKING);
        lyon.recoverGroup();
        lyon.change(new BackupChange.StopStandby(standby));
        lyon.settle();
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void olderLogsReplayAsBefore() {
        follow(false);
        promoteUntil(Follower.Phase.FENCING);
        lyon.recoverGroup();
        assertThat(lyon.attach(copy)).isEqualTo(ErrorCode.OK);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aVolumeOpensWithTheTagsOfItsSourceAndIfTrackedWithItsOwnChanges(boolean tracked) {
        tag(paris, db, Map.of("tier", "tin", "os", "old", "gone", "", "skip", ""));
        follow(tracked);
        tag(lyon, copy, Map.of("tier", "gold", "site", "lyon"), "skip");
        tag(paris, db, Map.of("os", "new", "added", ""), "gone");
        lyon.apply(standby, paris.backUp(schedule));

        assertThat(tagsAfterStop())
                .isEqualTo(
                        tracked
                                ? Map.of("tier", "gold", "site", "lyon", "os", "new", "added", "")
                                : paris.volume(db).lifecycle().labels().tags());
    }

    @Test
    void ownTagsComeFirstIfThereAreTooMany() {
        follow(true);
        tag(lyon, copy, Map.of("site", "lyon"));
        tag(
                paris,
                db,
                IntStream.range(0, VolumeLabels.MAX_TAGS)
                        .boxed()
                        .collect(Collectors.toMap(i -> "k" + i, i -> "")));
        lyon.apply(standby, paris.backUp(schedule));

        assertThat(tagsAfterStop()).hasSize(VolumeLabels.MAX_TAGS).containsKey("site");
    }
}
