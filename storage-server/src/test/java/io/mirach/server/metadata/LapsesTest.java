package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.backupStoreOf;
import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.BackupSite.MINUTE;
import static io.mirach.server.metadata.BackupSite.RULES;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterLevel;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.server.admin.backup.BackupReports;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.RetentionClock;
import io.mirach.server.backup.Workers;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.time.WrongClocks;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Backups continue unless a person has ended them. */
class LapsesTest {
    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final VolumeId log = site.create("log");
    private List<Backup> saved;

    @BeforeEach
    void backUpTogether() {
        site.state = site.state.with(new ClusterLevel(7, 7));
        saved = site.backUp(site.schedule(RULES, db, log));
    }

    private RetentionClock clock() {
        var clocks = new WrongClocks(() -> Instant.ofEpochMilli(site.nowMs));
        return new RetentionClock(site.state, clocks.hear(0, 0, 0).clock().time());
    }

    private void lead() {
        clock().endOfLapses(() -> site.seed).ifPresent(site::change);
        assertThat(clock().endOfLapses(() -> site.seed)).isEmpty();
    }

    private void trash(VolumeId id) {
        site.log(new VolumeCommand.TrashVolume(id, true, site.nowMs, MINUTE)).orThrow();
        lead();
    }

    private void bringBack(VolumeId id, String name) {
        site.log(new VolumeCommand.RestoreVolume(id, name)).orThrow();
        lead();
    }

    private void rename(VolumeId id, String name) {
        site.log(new VolumeCommand.RenameVolume(id, name)).orThrow();
        lead();
    }

    private VolumeId restore(Backup backup, String name) {
        var target =
                new BackupChange.Target(
                        backup,
                        Optional.empty(),
                        name,
                        "default",
                        MetaFixtures.slots(),
                        Optional.empty());
        long id = site.change(new BackupChange.Follow("paris", false, List.of(target), site.nowMs));
        site.settle();
        lead();
        site.apply(id, List.of(backup));
        lead();
        return site.backups().follower(id).volumes().get(0);
    }

    private List<VolumeId> groupOf(VolumeId id) {
        return site.backups().schedulesOf(id).stream()
                .flatMap(schedule -> site.backups().chainsOf(schedule).stream())
                .map(Chain::volume)
                .toList();
    }

    private List<String> warnings() {
        var hold = RecoveryHold.of(site.image(), site.state.recovery(), site.state.moves());
        var plan = new BackupPlan(site.backups(), site.image(), clock().time(), hold);
        return new BackupReports(plan, new Workers(() -> 0), Optional.empty())
                .unscheduled().stream().map(Problem::message).toList();
    }

    @Test
    void aVolumeReturnsFromTheTrashIntoItsGroup() {
        trash(db);
        assertThat(groupOf(log)).containsExactly(log);
        bringBack(db, "back");
        assertThat(groupOf(db)).containsExactlyInAnyOrder(db, log);
        assertThat(site.backUp(site.backups().schedulesOf(db).get(0).id())).hasSize(2);
        assertThat(site.backups().lapses()).isEmpty();
    }

    @Test
    void aWholeGroupReturnsTogether() {
        trash(db);
        trash(log);
        bringBack(db, "db");
        bringBack(log, "log");
        assertThat(groupOf(db)).containsExactlyInAnyOrder(db, log);
        assertThat(site.backups().schedulesOf(db))
                .extracting(Schedule::rules)
                .containsExactly(RULES);
    }

    @Test
    void itsSnapshotScheduleReturnsToo() {
        var hourly =
                Optional.of(
                        scheduleWith(
                                List.of(new SnapshotSchedule.Rule(60 * MINUTE, 600 * MINUTE))));
        site.log(new VolumeCommand.SetSchedule(db, hourly)).orThrow();
        trash(db);
        bringBack(db, "db");
        assertThat(site.volume(db).lifecycle().schedule()).isEqualTo(hourly);
    }

    @Test
    void itsOwnScheduleTakesOverFromAPolicyThatCameFirst() {
        var daily = List.of(new BackupRule(1440 * MINUTE, 14400 * MINUTE, false));
        var policy =
                new BackupPolicy(
                        "all",
                        Optional.of("default"),
                        Optional.empty(),
                        Optional.empty(),
                        "paris",
                        daily,
                        Optional.empty());
        trash(db);
        site.log(new VolumeCommand.RestoreVolume(db, "db")).orThrow();
        site.change(
                clock().toLog(
                                new BackupChange.SetPolicy(
                                        policy, Optional.empty(), site.nowMs, site.seed)));
        assertThat(groupOf(db)).containsExactly(db);
        lead();
        assertThat(groupOf(db)).containsExactlyInAnyOrder(db, log);
    }

    @Test
    void aScheduleThatAPersonEndedStaysOff() {
        site.change(new BackupChange.Unschedule(site.chain(db).id()));
        trash(db);
        bringBack(db, "db");
        assertThat(groupOf(db)).isEmpty();
    }

    @Test
    void shreddedBackupsDoNotBeginAgain() {
        trash(db);
        site.change(
                new BackupChange.OrderErasure(
                        "default", Optional.empty(), Optional.empty(), "alice", site.nowMs));
        assertThat(site.backups().lapses()).isEmpty();
    }

    @Test
    void anObstacleIsReportedUntilItIsGone() {
        BackupStore store = site.backups().store("paris");
        trash(db);
        site.change(
                new BackupChange.AddStore(
                        backupStoreOf("paris", "/paris", store.id(), false, false)));
        bringBack(db, "db");
        assertThat(warnings()).singleElement().asString().contains("db", "cannot write");
        site.change(new BackupChange.AddStore(store));
        lead();
        assertThat(warnings()).isEmpty();
        assertThat(groupOf(db)).contains(db);
    }

    @Test
    void restoredVolumesWithTheOldNamesGetTheOldGroup() {
        trash(db);
        trash(log);
        VolumeId newDb = restore(saved.get(0), "db");
        VolumeId newLog = restore(saved.get(1), "log");
        assertThat(groupOf(newDb)).containsExactlyInAnyOrder(newDb, newLog);
    }

    @Test
    void aRestoredVolumeGetsTheScheduleWhenItTakesTheName() {
        VolumeId copy = restore(saved.get(0), "copy");
        assertThat(groupOf(copy)).isEmpty();
        trash(db);
        rename(copy, "db");
        assertThat(groupOf(copy)).containsExactlyInAnyOrder(copy, log);
    }

    @Test
    void anEmptyNamesakeGetsNoBackupsThatWouldHideTheOldOnes() {
        trash(db);
        VolumeId empty = site.create("empty");
        rename(empty, "db");
        assertThat(groupOf(empty)).isEmpty();
    }

    @Test
    void anotherClustersVolumeIsReportedUntilItHasASchedule() {
        BackupSite other = new BackupSite(2);
        VolumeId web =
                restore(other.backUp(other.schedule(RULES, other.create("web"))).get(0), "web");
        assertThat(warnings()).singleElement().asString().contains("web", "no backup schedule");
        site.schedule(RULES, web);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void schedulesInOtherStoresContinueAfterAFailback() {
        site.change(
                new BackupChange.AddStore(
                        backupStoreOf("rome", "/rome", new UUID(6, 6), true, true)));
        site.change(
                new BackupChange.SetSchedule(
                        List.of(db), "rome", RULES, false, site.nowMs, site.seed));
        BackupSite other = new BackupSite(2);
        List<Backup> theirs = other.backUp(other.schedule(RULES, other.create("db")));
        Follower standby = site.follow(true, theirs, Optional.of(db));
        site.apply(standby.id(), theirs);
        lead();
        assertThat(groupOf(db)).isEmpty();
        site.promote(standby.id());
        site.settle();
        lead();
        assertThat(site.backups().schedulesOf(db))
                .extracting(Schedule::store)
                .containsExactlyInAnyOrder("paris", "rome");
    }

    @Test
    void aPersonCanEndAScheduleThatCannotContinue() {
        UUID chain = site.chain(db).id();
        trash(db);
        // By name, it may have been meant for a namesake.
        site.change(new BackupChange.Unschedule(chain));
        site.change(
                new BackupChange.AddStore(
                        backupStoreOf(
                                "paris",
                                "/paris",
                                site.backups().store("paris").id(),
                                false,
                                false)));
        bringBack(db, "db");
        assertThat(warnings()).hasSize(1);
        site.change(new BackupChange.Unschedule(chain));
        assertThat(warnings()).isEmpty();
    }

    private void tag(VolumeId id, String value) {
        site.log(
                        new VolumeCommand.SetLabels(
                                id,
                                new VolumeLabels.Change(
                                        Optional.empty(), Map.of("backup", value), List.of())))
                .orThrow();
        site.change(
                clock().toLog(new BackupChange.ApplyPolicies(List.of(id), site.nowMs, site.seed)));
    }

    private VolumeId backedUpByItsTag() {
        var policy =
                new BackupPolicy(
                        "gold",
                        Optional.empty(),
                        Optional.of("backup=gold"),
                        Optional.empty(),
                        "paris",
                        RULES,
                        Optional.empty());
        site.change(
                clock().toLog(
                                new BackupChange.SetPolicy(
                                        policy, Optional.empty(), site.nowMs, site.seed)));
        VolumeId web = site.create("web");
        tag(web, "gold");
        site.backUp(site.backups().schedulesOf(web).get(0).id());
        return web;
    }

    @Test
    void aVolumeThatItsPolicyNoLongerMatchesIsReportedUntilItHasASchedule() {
        VolumeId web = backedUpByItsTag();
        tag(web, "glod");
        assertThat(warnings()).singleElement().asString().contains("web", "no policy matches");
        tag(web, "gold");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void thatReportEndsAfterAWeekOrWhenAPersonAgrees() {
        VolumeId web = backedUpByItsTag();
        tag(web, "none");
        site.nowMs += 7 * 1440 * MINUTE;
        assertThat(warnings()).isEmpty();
        tag(web, "gold");
        site.backUp(site.backups().schedulesOf(web).get(0).id());
        tag(web, "none");
        assertThat(warnings()).hasSize(1);
        site.change(new BackupChange.Unschedule(site.backups().chainsOf(web).get(0).id()));
        assertThat(warnings()).isEmpty();
    }

    @Test
    void theRemovalOfAPolicyIsNotReported() {
        VolumeId web = backedUpByItsTag();
        site.change(clock().toLog(new BackupChange.RemovePolicy("gold", site.nowMs, site.seed)));
        assertThat(groupOf(web)).isEmpty();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void nothingIsStoredBelowLevel7() {
        site.state = site.state.with(new ClusterLevel(6, 6));
        tag(backedUpByItsTag(), "none");
        assertThat(warnings()).isEmpty();
        trash(db);
        assertThat(site.backups().lapses()).isEmpty();
    }
}
