package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.backupStoreOf;
import static io.mirach.server.metadata.BackupSite.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.server.admin.backup.BackupReports;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.Workers;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Coverage;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.time.AgreedTime;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupPoliciesTest {
    private static final long DAY = 1440 * MINUTE;
    private static final BackupRule MONTH = new BackupRule(DAY, 30 * DAY, false);
    private static final BackupRule BRIEF = new BackupRule(MINUTE, MINUTE, false);

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");

    private void set(String name, Optional<String> project, Optional<String> tag, BackupRule rule) {
        var policy =
                new BackupPolicy(
                        name,
                        project,
                        tag,
                        Optional.of("scratch"),
                        "paris",
                        List.of(rule),
                        Optional.empty());
        site.change(new BackupChange.SetPolicy(policy, Optional.empty(), site.nowMs, site.seed));
    }

    private void forTag(String value, BackupRule rule) {
        set(value, Optional.empty(), Optional.of("backup=" + value), rule);
    }

    private void forProject(String project, BackupRule rule) {
        set(project, Optional.of(project), Optional.empty(), rule);
    }

    private void label(VolumeId volume, String project, Map<String, String> tags) {
        List<String> old = List.copyOf(site.volume(volume).lifecycle().labels().tags().keySet());
        site.log(
                        new VolumeCommand.SetLabels(
                                volume, new VolumeLabels.Change(Optional.of(project), tags, old)))
                .orThrow();
        catchUp();
    }

    private void tag(String value) {
        label(db, "default", Map.of("backup", value));
    }

    private void catchUp() {
        site.change(
                new BackupChange.ApplyPolicies(
                        new Coverage(site.backups()).outdated(site.image()),
                        site.nowMs,
                        site.seed));
        assertThat(new Coverage(site.backups()).outdated(site.image())).isEmpty();
    }

    private List<Schedule> schedules() {
        return site.backups().schedulesOf(db);
    }

    private List<Backup> backUpAfter(long ms) {
        site.nowMs += ms;
        return site.backUp(schedules().get(0).id());
    }

    private void addProject(String name) throws IOException {
        site.log(
                        new ReplayOnly.SetProject(
                                name, Json.mapper().readValue("{}", Project.QuotaChange.class)))
                .orThrow();
    }

    private BackupPolicyView view() {
        var time = new AgreedTime(AgreedTime.State.AGREED, site.nowMs, site.nowMs, site.nowMs, 0);
        return new BackupReports(
                        new BackupPlan(site.backups(), site.image(), time, RecoveryHold.NONE),
                        new Workers(() -> 0),
                        Optional.empty())
                .policies()
                .get(0);
    }

    @Test
    void overlappingPoliciesShareAChainThatEndsWithTheLast() {
        forTag("gold", BRIEF);
        assertThat(schedules()).isEmpty();
        tag("gold");
        backUpAfter(0);
        forProject("default", MONTH);
        assertThat(schedules()).map(Schedule::rules).containsExactly(List.of(BRIEF, MONTH));
        label(db, "default", Map.of("scratch", ""));
        assertThat(schedules()).isEmpty();
        assertThat(site.backups().chainsOf(db)).flatMap(Chain::kept).hasSize(1);
    }

    @Test
    void aTagCannotShortenTheRetentionOfExistingBackups() {
        forTag("gold", MONTH);
        forTag("tin", BRIEF);
        tag("gold");
        backUpAfter(0);
        tag("tin");
        backUpAfter(DAY);
        backUpAfter(28 * DAY);
        assertThat(site.chain(db).kept()).map(Chain.Kept::number).containsExactly(1L, 3L);
    }

    @Test
    void aChangedPolicyHasAGracePeriod() {
        forProject("default", MONTH);
        backUpAfter(0);
        forProject("default", BRIEF);
        backUpAfter(DAY / 2);
        assertThat(site.chain(db).kept()).hasSize(2);
        backUpAfter(DAY / 2);
        assertThat(site.chain(db).kept()).hasSize(1);
    }

    @Test
    void anOwnScheduleTakesPrecedenceAndOnlyItCanBeTurnedOff() {
        forProject("default", MONTH);
        var off = new BackupChange.Unschedule(site.chain(db).id());
        assertThat(site.tried(off)).isEqualTo(ErrorCode.CONFLICT);
        site.change(
                new BackupChange.Reschedule(
                        new BackupChange.SetSchedule(
                                List.of(db), "paris", List.of(BRIEF), false, site.nowMs, site.seed),
                        Optional.empty()));
        catchUp();
        assertThat(schedules()).flatMap(Schedule::rules).containsExactly(BRIEF);
        site.change(off);
        catchUp();
        assertThat(schedules()).flatMap(Schedule::rules).containsExactly(MONTH);
    }

    @Test
    void blockedVolumesAreReportedAndHoldUpNoOther() throws IOException {
        addProject("shop");
        forTag("gold", MONTH);
        VolumeId keyless = site.create("a-keyless");
        label(keyless, "shop", Map.of("backup", "gold"));
        label(
                site.create("a-import"),
                "default",
                Map.of("backup", "gold", VolumeLabels.UNFINISHED_IMPORT, "x"));
        tag("gold");
        site.follow(true, backUpAfter(0), Optional.empty());
        catchUp();
        assertThat(site.backups().schedules()).hasSize(1);
        assertThat(view().problems())
                .map(each -> each.volume() + " " + each.unscheduled())
                .containsExactly("a-keyless true", "a-import false", "copy-db false");
        site.addKey("file-" + "1".repeat(32), "shop", Optional.empty());
        catchUp();
        assertThat(site.backups().schedulesOf(keyless)).hasSize(1);
    }

    @Test
    void aMappedSnapshotIsSkippedButNotAVolumeThatInheritedItsTag() {
        forTag("gold", MONTH);
        Map<String, String> tags = Map.of("backup", "gold", VolumeLabels.MAPPED_SNAPSHOT, "db@s");
        VolumeId mapped = site.create("mapped-1-0123456789abcdef");
        VolumeId heir = site.create("mapped-1-0123456789abcdef-copy");
        label(mapped, "default", tags);
        label(heir, "default", tags);
        catchUp();
        assertThat(site.backups().schedulesOf(mapped)).isEmpty();
        assertThat(site.backups().schedulesOf(heir)).hasSize(1);
    }

    @Test
    void aRestoredVolumeIsCoveredOnceItIsComplete() {
        forTag("gold", MONTH);
        tag("gold");
        List<Backup> set = backUpAfter(0);
        Follower restore = site.follow(false, set, Optional.empty());
        site.apply(restore.id(), set);
        catchUp();
        assertThat(site.backups().schedulesOf(restore.volumes().get(0))).hasSize(1);
    }

    @Test
    void removingATagDoesNotOpenADemotedVolume() {
        forTag("gold", MONTH);
        tag("gold");
        site.change(new BackupChange.Demote(db, true));
        tag("none");
        assertThat(site.attach(db)).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aShreddedVolumeIsNotBackedUpUnderItsProjectsKey() {
        site.addKey("file-" + "1".repeat(32), "default", Optional.of(db));
        forProject("default", MONTH);
        site.change(
                new BackupChange.OrderErasure(
                        "default", Optional.of(db), Optional.of("db"), "root", site.nowMs));
        catchUp();
        assertThat(schedules()).isEmpty();
        assertThat(view().problems().get(0).problem().message()).contains("shredded");
    }

    @Test
    void aDriversDeletionDuringABackupLeavesNoSnapshotAndTheTrashReturnsACoveredVolume() {
        forProject("default", BRIEF);
        backUpAfter(0);
        site.begin(schedules().get(0).id());
        site.log(new VolumeCommand.TrashVolumeKeepingSnapshots(db, site.nowMs, DAY)).orThrow();
        catchUp();
        assertThat(site.snapshots(db)).isEmpty();
        assertThat(schedules()).isEmpty();
        site.log(new VolumeCommand.RestoreVolume(db, "db")).orThrow();
        catchUp();
        assertThat(schedules()).hasSize(1);
    }

    @Test
    void aPolicyHoldsItsStoreAndGoesWithItsProject() throws IOException {
        addProject("shop");
        forProject("shop", MONTH);
        assertThat(site.tried(new BackupChange.RemoveStore("paris"))).isEqualTo(ErrorCode.CONFLICT);
        site.log(new VolumeCommand.RemoveProject("shop")).orThrow();
        assertThat(site.backups().policies()).isEmpty();
    }

    @Test
    void aRecoveredScheduleStillBelongsToItsPolicy() {
        forProject("default", MONTH);
        site.recoverMeta();
        assertThat(schedules()).flatMap(Schedule::policies).containsExactly("default");
        site.change(new BackupChange.RemovePolicy("default", site.nowMs, site.seed));
        assertThat(schedules()).isEmpty();
    }

    @Test
    void policiesThatCanOverlapShareASchedulesLimits() {
        BackupRule many = new BackupRule(DAY, 1500 * DAY, false);
        forTag("gold", new BackupRule(MINUTE, DAY, false));
        forTag("tin", many);
        assertThatThrownBy(() -> forProject("default", many)).hasMessageContaining("can overlap");
    }

    @ParameterizedTest
    @CsvSource({"7, 2", "0, 1"})
    void onlyAGracePeriodOfZeroCutsWhatARetaggedVolumeRetains(long days, int left) {
        forTag("gold", MONTH);
        forTag("tin", BRIEF);
        tag("gold");
        backUpAfter(0);
        tag("tin");

        site.change(
                new BackupChange.SetPolicy(
                        site.backups().policies().get("tin"),
                        Optional.of(days * DAY),
                        site.nowMs,
                        site.seed));
        backUpAfter(8 * DAY);

        assertThat(site.chain(db).kept()).hasSize(left);
    }

    @Test
    void aStoreMustKeepTheLocksThatAPolicyAsksFor() {
        forTag("gold", new BackupRule(DAY, DAY, true));
        var plain =
                backupStoreOf("paris", "/other", site.backups().store("paris").id(), true, false);

        assertThat(site.tried(new BackupChange.AddStore(plain))).isEqualTo(ErrorCode.CONFLICT);
    }
}
