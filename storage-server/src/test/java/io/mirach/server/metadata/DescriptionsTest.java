package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Candidate;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Descriptions;
import io.mirach.server.metadata.backup.Follower;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DescriptionsTest {
    private final BackupSite site = new BackupSite(1);

    private Descriptions now() {
        return new Descriptions(site.backups(), site.image(), site.nowMs);
    }

    private Chain backedUp(VolumeId volume) {
        site.backUp(site.schedule(BackupSite.RULES, volume));
        site.report(
                        new JobStep.Wrapped(
                                site.chain(volume).id(),
                                new WrappedChainKey(
                                        1, 0, new WrappedKey(BackupSite.KEY, "wrapped", "check"))))
                .orThrow();
        describeAll();
        return site.chain(volume);
    }

    private JobStep.Described step(Chain chain, boolean stored) {
        BackupJob.Description next = now().next(site.backups().chain(chain.id()));
        return new JobStep.Described(chain.id(), next.previousAtMs(), next.record(), stored);
    }

    private void describeAll() {
        site.nowMs += BackupSite.MINUTE;
        for (Chain chain : site.backups().chains().values()) {
            if (now().isDue(chain)) {
                site.report(step(chain, false)).orThrow();
                site.report(step(chain, true)).orThrow();
            }
        }
        assertThat(site.backups().chains().values()).noneMatch(now()::isDue);
    }

    private ChainRecord logged(Chain chain) {
        return site.backups().chain(chain.id()).described().orElseThrow().record();
    }

    private void rename(Chain chain, String name) {
        site.log(new VolumeCommand.RenameVolume(chain.volume(), name)).orThrow();
    }

    private void delete(Chain chain) {
        site.log(new VolumeCommand.DeleteVolumeAndSnapshots(chain.volume(), 0)).orThrow();
    }

    private UUID chosen(String name, long untilMs) {
        return Candidate.choose(
                        name,
                        untilMs,
                        site.backups().chains().values().stream().map(now()::candidate).toList())
                .get(0)
                .chain();
    }

    @Test
    void afterASwapANameMeansItsLastVolumeAndIsAmbiguousBefore() {
        Chain old = backedUp(site.create("db"));
        Chain next = backedUp(site.create("db-new"));
        long beforeMs = site.nowMs;
        rename(old, "db-old");
        rename(next, "db");
        delete(next);

        assertThat(chosen("db", Long.MAX_VALUE)).isEqualTo(next.id());
        describeAll();
        assertThat(logged(old).status().name()).isEqualTo("db-old");
        assertThat(logged(next).status().end()).hasValue(1L);
        assertThatThrownBy(() -> chosen("db", beforeMs))
                .hasMessageContainingAll(old.id().toString(), next.id().toString());
    }

    @Test
    void anOlderVolumeCanTakeOverTheNameOfADeletedOne() {
        Chain older = backedUp(site.create("spare"));
        Chain deleted = backedUp(site.create("db"));
        delete(deleted);
        site.log(new VolumeCommand.VolumeDropped(deleted.volume())).orThrow();
        rename(older, "db");
        describeAll();
        delete(older);
        describeAll();

        assertThat(chosen("db", Long.MAX_VALUE)).isEqualTo(older.id());
        assertThat(logged(older).displaced()).containsExactly(deleted.id());
        assertThat(logged(deleted).displaced()).isEmpty();
    }

    @Test
    void aNewChainKeepsTheIdentityAndNamesItsPredecessor() {
        Chain first = backedUp(site.create("db"));
        site.change(new BackupChange.Unschedule(first.id()));
        Chain second = backedUp(first.volume());

        assertThat(logged(second).lineage().volume()).isEqualTo(logged(first).lineage().volume());
        assertThat(logged(second).lineage().predecessors()).containsExactly(first.id());
        assertThat(chosen("db", Long.MAX_VALUE)).isEqualTo(second.id());
    }

    @Test
    void aLateWorkerCannotLogAnOutdatedRecord() {
        Chain chain = backedUp(site.create("db"));
        rename(chain, "one");
        JobStep late = step(chain, false);
        rename(chain, "two");
        describeAll();

        assertThat(site.report(late).code()).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void aRestoredVolumeDisplacesItsSourceOnlyUnderTheSameName() {
        BackupSite lost = new BackupSite(2);
        List<Backup> source = lost.backUp(lost.schedule(BackupSite.RULES, lost.create("db")));
        Follower restore = site.follow(false, source, Optional.empty());
        site.apply(restore.id(), source);
        Chain copy = backedUp(restore.volumes().get(0));
        assertThat(logged(copy).displaced()).isEmpty();

        rename(copy, "db");
        describeAll();
        assertThat(logged(copy).displaced()).containsExactly(source.get(0).id().chain());
    }
}
