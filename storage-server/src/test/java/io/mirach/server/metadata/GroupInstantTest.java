package io.mirach.server.metadata;

import static io.mirach.server.metadata.BackupSite.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GroupInstantTest {
    private static final List<BackupRule> RULES =
            List.of(new BackupRule(MINUTE, 60 * MINUTE, false));

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final VolumeId log = site.create("log");
    private final long schedule = site.schedule(RULES, db, log);
    private final List<Backup> first = site.backUp(schedule);
    private final List<Backup> second = site.backUp(schedule);
    private Optional<String> tenant = Optional.empty();
    private int copies;

    private MetaReply restore(Backup backup) {
        var target =
                new BackupChange.Target(
                        backup,
                        Optional.empty(),
                        "copy-" + ++copies,
                        "default",
                        MetaFixtures.slots(),
                        Optional.empty());
        var restore = new BackupChange.Follow("paris", false, List.of(target), site.nowMs);
        return site.log(new BackupCommand(new BackupChange.RestoreInStep(restore, tenant)));
    }

    @Test
    void theSecondVolumeMustBeOfTheFirstOnesInstant() {
        restore(first.get(0)).orThrow();
        MetaReply refused = restore(second.get(1));
        assertThat(refused.code()).isEqualTo(ErrorCode.CONFLICT);
        assertThat(refused.remedy())
                .contains("--at " + Instant.ofEpochMilli(first.get(0).takenAtMs()));
        restore(first.get(1)).orThrow();
    }

    @Test
    void aCompleteCopyLeavesTheNextOneFreeToChoose() {
        first.forEach(backup -> restore(backup).orThrow());
        restore(second.get(0)).orThrow();
        assertThat(restore(first.get(1)).code()).isEqualTo(ErrorCode.CONFLICT);
        restore(second.get(1)).orThrow();
    }

    @Test
    void aGroupCountsAfterAMemberHasLeftIt() {
        site.log(new VolumeCommand.TrashVolume(db, true, site.nowMs, MINUTE)).orThrow();
        Backup alone = site.backUp(schedule).get(0);
        restore(second.get(0)).orThrow();
        assertThat(restore(alone).code()).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aGroupCountsInItsNewChains() {
        restore(first.get(0)).orThrow();
        long next =
                site.change(
                        new BackupChange.SetSchedule(
                                List.of(db, log), "paris", RULES, true, site.nowMs, site.seed));
        assertThat(restore(site.backUp(next).get(1)).code()).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aCancelledRestoreBindsNothing() {
        site.change(new BackupChange.StopFollowing(restore(first.get(0)).orThrow().id()));
        restore(second.get(1)).orThrow();
    }

    @Test
    void aTenantLearnsNothingOfOtherProjects() {
        restore(first.get(0)).orThrow();
        tenant = Optional.of("shop");
        restore(second.get(1)).orThrow();
    }
}
