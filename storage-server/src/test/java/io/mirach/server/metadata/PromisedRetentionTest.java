package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.metadata.BackupSite.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.BackupPolicyRequest;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.ClusterLevel;
import io.mirach.model.RetentionGrace;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.backup.ChainAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.volume.SnapshotRescheduling;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.backup.RetentionClock;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Retention;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.placement.Upkeep;
import io.mirach.server.time.AgreedTime;
import io.mirach.server.time.ClusterClock;
import io.mirach.server.time.WrongClocks;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Second changes and wrong clocks take nothing from what a first change has promised. */
class PromisedRetentionTest {
    private static final long DAY = 1440 * MINUTE;
    private static final BackupRule BRIEF = new BackupRule(MINUTE, MINUTE, false);
    private static final BackupRule MONTH = new BackupRule(60 * MINUTE, 30 * DAY, false);
    private static final BackupRule LONGER = new BackupRule(60 * MINUTE, 60 * DAY, false);
    private static final Optional<Long> DEFAULT = Optional.empty();

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private long aheadMs;
    private boolean replays;

    @BeforeEach
    void takeABackupForAMonth() {
        site.state = site.state.with(new ClusterLevel(6, 6));
        site.nowMs += 100 * DAY;
        policy("gold", MONTH, DEFAULT);
        policy("tin", BRIEF, DEFAULT);
        tag("gold");
        site.backUp(schedule().id());
    }

    private AgreedTime time() {
        WrongClocks clocks = new WrongClocks(() -> Instant.ofEpochMilli(site.nowMs));
        return (aheadMs == 0 ? clocks.hear(0, 0, 0) : clocks.hearOfJump(aheadMs)).clock().time();
    }

    private RetentionClock clock() {
        return new RetentionClock(site.state, time());
    }

    private Schedule schedule() {
        return site.backups().schedulesOf(db).get(0);
    }

    private void policy(String name, BackupRule rule, Optional<Long> graceMs) {
        policy(name, List.of(rule), graceMs);
    }

    private void policy(String name, List<BackupRule> rules, Optional<Long> graceMs) {
        change(
                new BackupChange.SetPolicy(
                        policy(name, rules), graceMs, time().toSchedule(), site.seed));
    }

    private static BackupPolicy policy(String name, List<BackupRule> rules) {
        Optional<String> none = Optional.empty();
        return new BackupPolicy(
                name, none, Optional.of("backup=" + name), none, "paris", rules, Optional.empty());
    }

    private void own(BackupRule rule, Optional<Long> graceMs) {
        var plain =
                new BackupChange.SetSchedule(
                        List.of(db), "paris", List.of(rule), false, time().toSchedule(), site.seed);
        change(new BackupChange.Reschedule(plain, graceMs));
    }

    private void tag(String value) {
        var tags = new VolumeLabels.Change(Optional.empty(), Map.of("backup", value), List.of());
        site.log(new VolumeCommand.SetLabels(db, tags)).orThrow();
        change(new BackupChange.ApplyPolicies(List.of(db), time().toSchedule(), site.seed));
    }

    private void change(BackupChange.OfPolicies change) {
        site.change(replays ? change : clock().toLog(change));
    }

    /** Orders a backup; returns its schedule. */
    private long ordered() {
        site.change(new BackupChange.OrderBackup(site.chain(db).id()));
        return schedule().id();
    }

    /** Whether the first backup outlives another one that is taken that much later. */
    private boolean staysAfter(long ms) {
        site.nowMs += ms;
        site.backUp(ordered());
        return site.chain(db).kept().get(0).number() == 1;
    }

    private void requireStaysFor(long ms) {
        assertThat(staysAfter(ms - 10 * MINUTE)).as("just before its date").isTrue();
        assertThat(staysAfter(10 * MINUTE)).as("after its date").isFalse();
    }

    @Test
    void aLongerPolicyThatIsUndoneLeavesWhatARetaggedVolumeRetains() {
        tag("tin");
        policy("tin", LONGER, DEFAULT);
        assertThat(RetentionGrace.previousOf(Retention.graceInForce(schedule(), site.nowMs)))
                .as("rules that add nothing are not shown")
                .noneMatch(old -> old.rules().contains(MONTH.periods()));
        policy("tin", BRIEF, DEFAULT);
        requireStaysFor(30 * DAY);
    }

    @Test
    void theReleasedCommandsKeepTheirEffect() {
        replays = true;
        tag("tin");
        policy("tin", LONGER, DEFAULT);
        policy("tin", BRIEF, DEFAULT);
        requireStaysFor(DAY);
    }

    @Test
    void aLongerScheduleThatIsUndoneLeavesALongGracePeriod() {
        own(BRIEF, Optional.of(7 * DAY));
        own(LONGER, DEFAULT);
        own(BRIEF, DEFAULT);
        requireStaysFor(7 * DAY);
    }

    @Test
    void manyLongerPoliciesDoNotRetainWhatNoRuleDid() {
        long manualMs = site.backUp(ordered()).get(0).takenAtMs();
        policy("gold", List.of(BRIEF, MONTH), Optional.of(0L));
        for (int more = 1; more <= 20; more++) {
            var longer = new BackupRule(MONTH.everyMs(), MONTH.keepMs() + more * DAY, false);
            policy("step-" + more, List.of(BRIEF, longer), DEFAULT);
            tag("step-" + more);
        }
        assertThat(staysAfter(DAY)).isTrue();
        assertThat(site.chain(db).kept()).noneMatch(each -> each.takenAtMs() == manualMs);
    }

    @Test
    void aLockOutlastsClocksThatHaveNeverAgreed() {
        own(new BackupRule(MINUTE, DAY, true), DEFAULT);
        BackupId locked = site.backUp(ordered()).get(0).id();
        site.change(new BackupChange.Unschedule(locked.chain()));
        WrongClocks clocks = new WrongClocks(() -> Instant.ofEpochMilli(site.nowMs));
        ScheduledExecutorService mapThread = new ScheduledThreadPoolExecutor(1);
        try {
            DirectMetaLog log = new DirectMetaLog(site.state, site::become);
            ChainAdmin admin = admin(log, clocks.hear(2 * DAY, 3 * DAY).clock(), mapThread);
            assertThatThrownBy(() -> admin.remove(locked)).hasMessageContaining("is locked");
            assertThatThrownBy(() -> admin.remove(locked.chain()))
                    .hasMessageContaining("is locked");

            clocks.hear(2 * DAY, 2 * DAY, 2 * DAY);
            admin.remove(locked);
            assertThat(site.backups().chain(locked.chain()).kept()).hasSize(1);
        } finally {
            mapThread.shutdownNow();
        }
    }

    @Test
    void aLeaderThatIsNotReadyNeitherPreviewsNorChangesAPolicy() {
        ScheduledExecutorService mapThread = new ScheduledThreadPoolExecutor(1);
        try {
            WrongClocks clocks = new WrongClocks(() -> Instant.ofEpochMilli(site.nowMs));
            DirectMetaLog log = new DirectMetaLog(site.state, site::become);
            log.ready = CompletableFuture.failedFuture(MirachException.notLeader(Optional.empty()));
            ChainAdmin admin = admin(log, clocks.hear(0, 0, 0).clock(), mapThread);
            var shorter = new BackupPolicyRequest(policy("gold", List.of(BRIEF)), DEFAULT);

            assertThatThrownBy(() -> admin.preview(shorter)).isInstanceOf(MirachException.class);
            assertThatThrownBy(() -> admin.setPolicy(shorter)).isInstanceOf(MirachException.class);
            assertThat(log.logged).isEmpty();
        } finally {
            mapThread.shutdownNow();
        }
    }

    private ChainAdmin admin(
            DirectMetaLog log, ClusterClock clock, ScheduledExecutorService mapThread) {
        ClusterMap map = new ClusterMap(site.image(), mapThread);
        MetaGroup meta = new MetaGroup(() -> Optional.of(log), null);
        meta.reached(site.state, 0);
        NodeObservations observations = new NodeObservations(() -> 0, () -> 3);
        MetaLeader leader =
                new MetaLeader(map, meta, observations, null, null, clock, null)
                        .as(Caller.anyone(""), "DELETE");
        return new ChainAdmin(
                new BackupDesk(leader, new Dispatch(meta, map, clock, image -> List.of())));
    }

    @ParameterizedTest
    @CsvSource({"7, true", "0, false"})
    void aPolicyCutsEarlierGracePeriodsOnlyWithZero(long days, boolean stays) {
        tag("tin");
        policy("tin", BRIEF, Optional.of(days * DAY));
        assertThat(staysAfter(8 * DAY)).isEqualTo(stays);
    }

    @Test
    void aSchedulesGracePeriodReplacesEarlierOnes() {
        tag("tin");
        own(BRIEF, Optional.of(7 * DAY));
        requireStaysFor(7 * DAY);
    }

    @ParameterizedTest
    @ValueSource(longs = {-45, 45})
    void retaggingUnderWrongClocksKeepsTheWholeRetention(long days) {
        policy("lead", new BackupRule(MINUTE, 2 * MINUTE, false), DEFAULT);
        aheadMs = days * DAY;
        tag("tin");
        tag("lead");
        aheadMs = 0;
        requireStaysFor(30 * DAY);
    }

    @Test
    void aGracePeriodIsNotCountedFromAClockThatIsBehind() {
        aheadMs = -45 * DAY;
        policy("gold", BRIEF, DEFAULT);
        aheadMs = 0;
        requireStaysFor(DAY);
    }

    @Test
    void aBackupWithAFutureDateExpiresNothing() {
        long trueMs = site.nowMs;
        site.nowMs += 45 * DAY;
        var published =
                new JobStep.Published(schedule().id(), site.begin(schedule().id()), List.of());
        assertThat(clock().letsExpire(published)).isTrue();
        site.nowMs = trueMs;
        assertThat(clock().letsExpire(published)).isFalse();
    }

    private SnapshotSchedule snapshots(BackupRule rule, Optional<Long> graceMs) {
        return snapshots(rule.periods(), graceMs);
    }

    private SnapshotSchedule snapshots(SnapshotSchedule.Rule rule, Optional<Long> graceMs) {
        var asked = Optional.of(scheduleWith(List.of(rule)));
        var next = new SnapshotRescheduling(site.volume(db), asked, graceMs, time()).next();
        site.log(new VolumeCommand.SetSchedule(db, next)).orThrow();
        return next.orElseThrow();
    }

    @Test
    void snapshotRulesMayBeMoreFrequentThanThoseOfBackups() {
        site.log(new SnapshotCommand.CreateSnapshot(db, "first", site.nowMs, true)).orThrow();
        site.settle();
        var longer = new SnapshotSchedule.Rule(5_000, 2 * MINUTE);
        snapshots(new SnapshotSchedule.Rule(5_000, MINUTE), Optional.of(0L));
        snapshots(longer, DEFAULT);
        assertThat(RetentionGrace.previousOf(snapshots(BRIEF, DEFAULT).grace()))
                .map(RetentionGrace.Previous::rules)
                .containsExactly(List.of(longer));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -45, 45})
    void snapshotsKeepTheirGracePeriodLikewise(long days) {
        snapshots(new BackupRule(DAY, 30 * DAY, false), DEFAULT);
        site.log(new SnapshotCommand.CreateSnapshot(db, "first", site.nowMs, true)).orThrow();
        site.settle();
        aheadMs = Math.min(0, days * DAY);
        snapshots(BRIEF, Optional.of(7 * DAY));
        aheadMs = days * DAY;
        snapshots(new BackupRule(DAY, 60 * DAY, false), DEFAULT);
        SnapshotSchedule undone = snapshots(BRIEF, DEFAULT);

        assertThat(Upkeep.expired(undone, site.image(), site.volume(db), site.nowMs + 7 * DAY - 1))
                .isEmpty();
        assertThat(Upkeep.expired(undone, site.image(), site.volume(db), site.nowMs + 50 * DAY))
                .hasSize(1);
    }
}
