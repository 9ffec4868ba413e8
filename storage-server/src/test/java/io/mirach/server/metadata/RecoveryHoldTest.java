package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.BackupSite.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.protocol.Json;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.backup.ChainAdmin;
import io.mirach.server.admin.backup.FollowerAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.placement.Step;
import io.mirach.server.placement.VolumeAgenda;
import io.mirach.server.placement.VolumeStep;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the meta leader plans between {@code cluster recover} or {@code pg recover} and its end. */
class RecoveryHoldTest {
    private static final PlacementGroupId GROUP = new PlacementGroupId(1);
    private static final Caller TENANT =
            new Caller(Role.PROJECT_USER, "alice", List.of("default"), "", "");

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final VolumeAgenda agenda = new VolumeAgenda();
    private List<PlacementGroupId> lostWrites = List.of();

    /** A leader with a copy of the site's state. */
    private final class Leader {
        final DirectMetaLog log =
                new DirectMetaLog(site.state.with(new ClusterLevel(6, 6)), state -> {});
        final Dispatch dispatch;
        final ChainAdmin admin;
        final BackupDesk desk;

        Leader() {
            this(Caller.anyone(""));
        }

        Leader(Caller caller) {
            MetaGroup meta = new MetaGroup(() -> Optional.of(log), null);
            meta.reached(log.state(), 0);
            ClusterMap map = new ClusterMap(site.image(), thread);
            ClusterClock clock = AgreedClocks.following(() -> Instant.ofEpochMilli(site.nowMs));
            dispatch = new Dispatch(meta, map, clock, image -> lostWrites);
            MetaLeader leader = new MetaLeader(map, meta, null, null, null, clock, null);
            desk = new BackupDesk(leader.as(caller, "GET"), dispatch);
            admin = new ChainAdmin(desk);
        }

        void restore(String source) {
            new FollowerAdmin(desk, pool -> MetaFixtures.slots(), project -> Optional.empty())
                    .restore(
                            new BackupRestoreRequest(
                                    "paris",
                                    source,
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.of("copy"),
                                    Optional.empty()));
        }

        WorkView.Given question() {
            return Awaitility.await().until(this::jobs, jobs -> !jobs.isEmpty()).get(0);
        }

        void answer(Object answer) throws JsonProcessingException {
            dispatch.report(
                            new JobReport(
                                    "worker",
                                    question().id(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.of(Json.mapper().writeValueAsString(answer))))
                    .join();
        }

        List<WorkView.Given> jobs() {
            dispatch.heard(new WorkRequest("worker", List.of()));
            return dispatch.jobs("worker").join().stream()
                    .filter(given -> !(given.job() instanceof BackupJob.ExchangeMarks))
                    .filter(given -> !(given.job() instanceof BackupJob.SurveyKeys))
                    .toList();
        }

        boolean begins(long schedule) {
            jobs();
            return log.state().backups().schedules().get(schedule).run().isPresent();
        }
    }

    @AfterEach
    void close() {
        thread.shutdownNow();
    }

    private UUID raftGroup() {
        return site.image().placementGroups().get(GROUP).raftGroupId();
    }

    private void recover(String kind) {
        if (kind.equals("cluster")) {
            site.recoverMeta();
            site.log(new RecoveryCommand.StockTaken()).orThrow();
        } else {
            site.recoverGroup();
            site.log(new GroupCommand.GroupRecovered(GROUP, raftGroup())).orThrow();
        }
        site.nowMs += 60 * MINUTE;
    }

    private void end(String kind) {
        site.log(
                        kind.equals("cluster")
                                ? new RecoveryCommand.RecoveryChecked(site.nowMs)
                                : new GroupCommand.DiscardReplaced(GROUP, raftGroup()))
                .orThrow();
    }

    private RecoveryHold hold() {
        return RecoveryHold.of(site.image(), site.state.recovery(), SlotMoves.NONE);
    }

    private List<Step> plan(RecoveryHold hold) {
        agenda.keep(hold);
        return agenda.plan(site.image(), site.nowMs, true);
    }

    private void followSchedule(int minutes, RecoveryHold hold) {
        SnapshotSchedule schedule =
                scheduleWith(List.of(new SnapshotSchedule.Rule(MINUTE, 2 * MINUTE)));
        site.log(new VolumeCommand.SetSchedule(db, Optional.of(schedule))).orThrow();
        for (int i = 0; i < minutes; i++) {
            site.nowMs += MINUTE;
            for (Step step : plan(hold)) {
                if (step instanceof VolumeStep.TakeScheduled take) {
                    site.log(new SnapshotCommand.CreateSnapshot(db, take.name(), take.atMs(), true))
                            .orThrow();
                } else if (step instanceof VolumeStep.DeleteScheduled due) {
                    site.log(
                                    new SnapshotCommand.DeleteSnapshot(
                                            db, due.snapshot().id(), due.atMs()))
                            .orThrow();
                }
            }
            site.settle();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster", "pg"})
    void olderSnapshotsStayUntilTheEndWhileNewerOnesRotate(String kind) {
        followSchedule(2, hold());
        List<Long> older = site.snapshots(db);
        recover(kind);
        followSchedule(10, hold());
        assertThat(site.snapshots(db)).containsAll(older).hasSizeBetween(4, 5);

        end(kind);
        followSchedule(1, hold());
        assertThat(site.snapshots(db)).doesNotContainAnyElementsOf(older);
    }

    @Test
    void snapshotsStayDuringTheOutageBeforeARecovery() {
        followSchedule(2, hold());
        List<Long> older = site.snapshots(db);
        followSchedule(5, hold().withOutages(site.image(), Set.of()));
        assertThat(site.snapshots(db)).containsAll(older);

        followSchedule(1, hold().withOutages(site.image(), Set.of(GROUP)));
        assertThat(site.snapshots(db)).doesNotContainAnyElementsOf(older);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster", "pg"})
    void theTrashStaysUntilTheEnd(String kind) {
        site.log(new VolumeCommand.TrashVolume(db, true, site.nowMs, MINUTE)).orThrow();
        recover(kind);
        assertThat(plan(hold())).isEmpty();

        end(kind);
        assertThat(plan(hold())).hasExactlyElementsOfTypes(VolumeStep.PurgeVolume.class);
    }

    @Test
    void backupsPauseWhileAGroupReportsLostWrites() {
        long schedule = site.schedule(BackupSite.RULES, db);
        site.backUp(schedule);
        site.nowMs += 60 * MINUTE;
        assertThat(new Leader().begins(schedule)).isTrue();

        lostWrites = List.of(GROUP);

        Leader leader = new Leader();
        assertThat(leader.begins(schedule)).isFalse();
        assertThat(
                        leader.dispatch
                                .plan()
                                .pause(site.backups().schedules().get(schedule))
                                .orElseThrow()
                                .remedy())
                .endsWith("mirach pg recover pg1 --discard-old");
    }

    @Test
    void aSnapshotThatComesBackDoesNotReclaimAReusedName() {
        site.log(new SnapshotCommand.CreateSnapshot(db, "gold", 0, false)).orThrow();
        site.settle();
        site.log(new VolumeCommand.TrashVolumeKeepingSnapshots(db, site.nowMs, 0)).orThrow();
        site.log(new SnapshotCommand.DeleteSnapshot(db, site.snapshots(db).get(0), 0)).orThrow();
        VolumeId successor = site.create("db");
        recover("cluster");

        assertThat(site.image().volumes().holderOf("db")).contains(site.volume(successor));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster", "pg"})
    void backupsPauseUntilTheEndExceptThoseOfNewVolumes(String kind) {
        long schedule = site.schedule(BackupSite.RULES, db);
        site.backUp(schedule);
        recover(kind);
        long created =
                site.log(
                                TestRecords.createVolume(
                                        "restored",
                                        1 << 30,
                                        4 << 20,
                                        MetaFixtures.slots(),
                                        site.nowMs,
                                        false))
                        .orThrow()
                        .id();
        site.settle();
        long ofNew = site.schedule(BackupSite.RULES, new VolumeId(created));

        assertThat(new Leader().begins(schedule)).isFalse();
        assertThat(new Leader().begins(ofNew)).isTrue();
        assertThatThrownBy(() -> new Leader().admin.backUp(site.chain(db).id()))
                .hasMessageContaining("paused");
        assertThat(
                        new Leader(TENANT)
                                .desk
                                .reports()
                                .chain(site.chain(db).id())
                                .problem()
                                .orElseThrow()
                                .message())
                .contains("paused")
                .doesNotContain("db");
        assertThat(hold().commandsToEnd(site.volume(db)))
                .matches("mirach " + kind + " recover (pg1 )?--discard-old");

        end(kind);
        assertThat(new Leader().begins(schedule)).isTrue();
    }

    @Test
    void aBackupThatTheSurvivorMissedIsListed() throws Exception {
        site.backUp(site.schedule(BackupSite.RULES, db));
        UUID chain = site.chain(db).id();
        recover("cluster");
        Leader leader = new Leader();

        Future<List<BackupView>> listed =
                thread.submit(() -> leader.admin.backupsOf(chain).toList());
        List<BackupView> stored = List.of(new BackupView(2, site.nowMs, 1, 1, 1, 0, 0, false));
        leader.answer(stored);

        assertThat(listed.get(30, TimeUnit.SECONDS)).isEqualTo(stored);
    }

    @Test
    void aTenantFindsAChainWhoseBackupsWereAllMissed() throws Exception {
        site.schedule(BackupSite.RULES, db);
        UUID chain = site.chain(db).id();
        recover("cluster");
        Leader leader = new Leader(TENANT);
        List<BackupView> stored = List.of(new BackupView(1, site.nowMs, 1, 1, 1, 0, 0, false));

        Future<List<BackupView>> listed =
                thread.submit(() -> leader.admin.backupsOf(chain).toList());
        leader.answer(stored);
        assertThat(listed.get(30, TimeUnit.SECONDS)).isEqualTo(stored);

        thread.execute(() -> leader.restore("db"));
        // The chain that continues it has no backup in the store either.
        UUID next = site.chain(db).id();
        assertThat(next).isNotEqualTo(chain);
        assertThat(leader.question().job())
                .isEqualTo(new BackupJob.ListBackups(site.backups().store("paris"), next));
        leader.answer(List.of());
        leader.answer(stored);
        assertThat(leader.question().job())
                .isEqualTo(
                        new BackupJob.Find(
                                site.backups().store("paris"),
                                chain.toString(),
                                Optional.empty(),
                                Optional.empty(),
                                Set.of(),
                                Optional.empty()));
    }

    /** Its project may have been removed, and the name given to another tenant. */
    @Test
    void aChainThatWasBeingRemovedStaysHiddenFromTenants() {
        site.backUp(site.schedule(BackupSite.RULES, db));
        UUID chain = site.chain(db).id();
        site.change(new BackupChange.Unschedule(chain));
        site.change(new BackupChange.RemoveChain(chain, site.nowMs));
        recover("cluster");
        Leader leader = new Leader(TENANT);

        assertThat(leader.desk.reports().chains()).isEmpty();
        assertThatThrownBy(() -> leader.admin.backupsOf(chain)).hasMessageContaining("no chain");
        for (String source : List.of("db", chain.toString())) {
            assertThatThrownBy(() -> leader.restore(source)).hasMessageContaining("no such backup");
        }
        assertThat(new Leader().desk.reports().chains()).hasSize(1);
    }
}
