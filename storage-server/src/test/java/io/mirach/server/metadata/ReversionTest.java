package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.ClusterLevel;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A set of two volumes has backup 1. */
class ReversionTest {
    private final BackupSite site = new BackupSite(1);
    private final VolumeId data = site.create("data");
    private final VolumeId log = site.create("log");
    private final long schedule = site.schedule(BackupSite.RULES, data, log);
    private final UUID chain = site.chain(data).id();

    @BeforeEach
    void backUp() {
        site.publish(schedule, decide(), Optional.empty());
    }

    private long decide() {
        long attempt = site.begin(schedule);
        site.report(new JobStep.Decided(schedule, attempt)).orThrow();
        return attempt;
    }

    private ErrorCode find(long number, boolean differs) {
        return site.report(new JobStep.Unexpected(new BackupId(chain, number), differs, site.seed))
                .code();
    }

    private Chain.Phase phase() {
        return site.backups().chain(chain).phase();
    }

    @Test
    void anUnknownBackupMovesTheWholeSetToNewChainsOnce() {
        long attempt = site.begin(schedule);

        assertThat(find(2, false)).isEqualTo(ErrorCode.OK);
        assertThat(find(2, false)).isEqualTo(ErrorCode.OK);

        assertThat(site.report(new JobStep.Decided(schedule, attempt)).code())
                .isEqualTo(ErrorCode.FENCED);
        assertThat(phase()).isEqualTo(Chain.Phase.FROZEN);
        assertThat(site.backups().chains()).hasSize(4);
        assertThat(site.snapshots(log)).isEmpty();
        assertThat(site.backUp(schedule))
                .extracting(each -> each.id().number())
                .containsExactly(1L, 1L);
    }

    @Test
    void aNumberThatWasAbandonedBeforeItsDecisionIsNotTheClustersOwn() {
        site.begin(schedule);
        site.change(new BackupChange.Unschedule(chain));

        assertThat(find(2, false)).isEqualTo(ErrorCode.OK);
        assertThat(phase()).isEqualTo(Chain.Phase.FROZEN);
    }

    @Test
    void aDecidedNumberIsTheClustersOwnUnlessItsContentDiffers() {
        decide();
        site.change(new BackupChange.Unschedule(chain));

        assertThat(find(2, false)).isEqualTo(ErrorCode.FENCED);
        assertThat(find(2, true)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void unknownBackupsAreRemovedOnlyByAnOrderAfterTheirDiscovery() {
        site.change(new BackupChange.Unschedule(chain));
        site.change(new BackupChange.RemoveChain(chain, site.nowMs));
        assertThat(find(3, false)).isEqualTo(ErrorCode.OK);
        assertThat(phase()).isEqualTo(Chain.Phase.FROZEN);

        site.change(new BackupChange.RemoveChain(chain, site.nowMs));
        assertThat(find(3, false)).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void aChainThatEndsBeforeItsFirstKnownBackupKeepsTheUnknownOnes() {
        site.state = site.state.with(new ClusterLevel(5, 5));
        assertThat(
                        site.report(
                                        new JobStep.Unexpected(
                                                new BackupId(endedDuringFirstBackup(), 1),
                                                false,
                                                site.seed))
                                .code())
                .isEqualTo(ErrorCode.OK);
    }

    @Test
    void level4StoresNoNewField() {
        UUID ended = endedDuringFirstBackup();
        assertThat(Json.mapper().valueToTree(site.backups().chain(ended)).toString())
                .doesNotContain("decided", "revertedAtMs");
    }

    private UUID endedDuringFirstBackup() {
        VolumeId web = site.create("web");
        site.begin(site.schedule(BackupSite.RULES, web));
        UUID id = site.chain(web).id();
        site.change(new BackupChange.Unschedule(id));
        return id;
    }
}
