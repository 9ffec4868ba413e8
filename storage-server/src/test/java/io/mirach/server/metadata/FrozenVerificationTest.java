package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.ClusterLevel;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.time.AgreedClocks;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FrozenVerificationTest {
    @AutoClose private final EventLoops loops = EventLoops.start("test", 1);
    private final BackupSite site = new BackupSite(1);

    private BackupJob.Upkeep dueVerification() {
        MetaGroup meta =
                new MetaGroup(() -> Optional.of(new DirectMetaLog(site.state, any -> {})), null);
        meta.reached(site.state, 0);
        Dispatch dispatch =
                new Dispatch(
                        meta,
                        new ClusterMap(site.image(), loops.next()),
                        AgreedClocks.following(() -> Instant.ofEpochMilli(site.nowMs)),
                        image -> List.of());
        dispatch.heard(new WorkRequest("worker", List.of()));
        return dispatch.jobs("worker").join().stream()
                .map(WorkView.Given::job)
                .filter(BackupJob.Upkeep.class::isInstance)
                .map(BackupJob.Upkeep.class::cast)
                .filter(job -> job.chore() == BackupJob.Chore.VERIFY)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void damageInAnOlderBackupDoesNotCondemnThoseThatTheClusterHadForgotten() {
        site.state = site.state.with(new ClusterLevel(6, 6));
        VolumeId db = site.create("db");
        long schedule = site.schedule(BackupSite.RULES, db);
        UUID chain = site.chain(db).id();
        long attempt = site.begin(schedule);
        WrappedKey key = new WrappedKey(BackupSite.KEY, "data", "check");
        site.report(new JobStep.Wrapped(chain, new WrappedChainKey(1, 0, key))).orThrow();
        site.publish(schedule, attempt, Optional.empty());
        site.recoverMeta();
        Chain.Kept known = site.backups().chain(chain).backup(1);
        Chain.Kept forgotten = new Chain.Kept(2, site.nowMs + 1, 1, 1, 1, 0, false, 0, false);
        site.change(
                new BackupChange.VerifyFrozen(chain, List.of(known, forgotten), Optional.of(1L)));

        BackupJob.Upkeep job = dueVerification();
        assertThat(job.backups()).containsExactly(1L, 2L);
        site.report(
                        new JobStep.ChoreDone(
                                chain, job.chore(), 1, List.of(1L), List.of(0), job.settled()))
                .orThrow();

        assertThat(site.backups().chain(chain).damaged()).containsExactly(1L);
    }
}
