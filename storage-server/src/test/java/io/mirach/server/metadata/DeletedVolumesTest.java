package io.mirach.server.metadata;

import static io.mirach.server.metadata.BackupSite.MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterLevel;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.server.backup.RetentionClock;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.time.WrongClocks;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Policies expire the backups of deleted volumes, and no others. */
class DeletedVolumesTest {
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;
    private static final long YEAR = 365 * DAY;
    private static final BackupRule BRIEF = new BackupRule(MINUTE, HOUR, false);

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private UUID chain;
    private List<Backup> first;

    @BeforeEach
    void takeTwoBackups() {
        site.state = site.state.with(new ClusterLevel(6, 6));
        policy("gold", Optional.of(DAY), BRIEF);
        tag("gold", true);
        chain = site.chain(db).id();
        first = backUp();
        backUp();
    }

    private RetentionClock clock() {
        return new RetentionClock(site.state, clocks().hear(0, 0, 0).clock().time());
    }

    private WrongClocks clocks() {
        return new WrongClocks(() -> Instant.ofEpochMilli(site.nowMs));
    }

    private BackupChange.SetPolicy order(
            String name, Optional<Long> keepDeletedMs, BackupRule... rules) {
        Optional<String> none = Optional.empty();
        var policy =
                new BackupPolicy(
                        name,
                        none,
                        Optional.of(name),
                        none,
                        "paris",
                        List.of(rules),
                        keepDeletedMs);
        return new BackupChange.SetPolicy(policy, Optional.empty(), site.nowMs, site.seed);
    }

    private void policy(String name, Optional<Long> keepDeletedMs, BackupRule... rules) {
        site.change(clock().toLog(order(name, keepDeletedMs, rules)));
    }

    private void label(String tag, boolean added) {
        var change =
                new VolumeLabels.Change(
                        Optional.empty(),
                        added ? Map.of(tag, "yes") : Map.of(),
                        added ? List.of() : List.of(tag));
        site.log(new VolumeCommand.SetLabels(db, change)).orThrow();
    }

    private void tag(String tag, boolean added) {
        label(tag, added);
        site.change(
                clock().toLog(new BackupChange.ApplyPolicies(List.of(db), site.nowMs, site.seed)));
    }

    private List<Backup> backUp() {
        return site.backUp(site.backups().schedulesOf(db).get(0).id());
    }

    private void delete() {
        site.log(new VolumeCommand.DeleteVolumeAndSnapshots(db, site.nowMs)).orThrow();
        keptAfter(0);
    }

    private void trash() {
        site.log(new VolumeCommand.TrashVolume(db, true, site.nowMs, DAY)).orThrow();
        keptAfter(0);
    }

    private List<Long> keptAfter(long ms) {
        site.nowMs += ms;
        clock().expiryOfDeleted().ifPresent(site::change);
        assertThat(clock().expiryOfDeleted()).as("the leader logs nothing twice").isEmpty();
        return site.backups().chain(chain).kept().stream().map(Chain.Kept::number).toList();
    }

    private void requireAllStayFor(long ms) {
        assertThat(keptAfter(ms - 1)).contains(1L, 2L);
        assertThat(keptAfter(1)).isEmpty();
        assertThat(site.backups().chain(chain).phase()).isEqualTo(Chain.Phase.REMOVING);
    }

    private void requireAllStay() {
        keptAfter(YEAR);
        assertThat(keptAfter(YEAR)).containsExactly(1L, 2L);
    }

    @Test
    void theTimeCountsFromTheEndOfTheTrash() {
        long trashedAtMs = site.nowMs;
        trash();
        requireAllStay();
        site.log(new VolumeCommand.PurgeVolume(db, trashedAtMs)).orThrow();
        site.create("db");
        keptAfter(0);
        requireAllStayFor(DAY);
    }

    @Test
    void eachBackupKeepsItsDateAndTheNewestGoesLast() {
        policy("gold", Optional.of(DAY), BRIEF, new BackupRule(DAY, 30 * DAY, false));
        backUp();
        delete();
        assertThat(keptAfter(29 * DAY)).containsExactly(1L, 3L);
        assertThat(keptAfter(DAY)).isEmpty();
    }

    @Test
    void rulesFromBeforeARetaggingStillApply() {
        policy("gold", Optional.of(DAY), new BackupRule(DAY, 30 * DAY, false));
        retagAsTin();
        delete();
        assertThat(keptAfter(29 * DAY)).containsExactly(1L, 2L);
        assertThat(keptAfter(DAY)).isEmpty();
    }

    @Test
    void retaggingDoesNotShortenTheTime() {
        retagAsTin();
        backUp();
        delete();
        requireAllStayFor(DAY);
    }

    @Test
    void retaggingDoesNotOptIn() {
        policy("gold", Optional.empty(), BRIEF);
        retagAsTin();
        delete();
        requireAllStay();
    }

    @Test
    void whatFormerPoliciesPromisedEndsWithTheirBackups() {
        retagAsTin();
        site.nowMs += 2 * HOUR;
        backUp();
        delete();
        assertThat(keptAfter(HOUR)).isEmpty();
    }

    private void retagAsTin() {
        policy("tin", Optional.of(MINUTE), BRIEF);
        label("tin", true);
        tag("gold", false);
    }

    @Test
    void clocksThatAreBehindDoNotShortenTheTime() {
        site.nowMs -= 2 * DAY;
        delete();
        keptAfter(2 * DAY);
        requireAllStayFor(DAY);
    }

    @Test
    void aLockOutlastsShorterRules() {
        policy("gold", Optional.of(DAY), new BackupRule(MINUTE, 30 * HOUR, true));
        backUp();
        policy("gold", Optional.of(DAY), BRIEF);
        delete();
        assertThat(keptAfter(29 * HOUR)).containsExactly(3L);
        assertThat(keptAfter(HOUR)).isEmpty();
    }

    @Test
    void aBackupStaysWhileItIsRestored() {
        delete();
        long restore = site.follow(false, first, Optional.empty()).id();
        requireAllStay();
        site.apply(restore, first);
        assertThat(keptAfter(0)).isEmpty();
    }

    @Test
    void theLongestTimeEverPromisedApplies() {
        delete();
        policy("gold", Optional.of(7 * DAY), BRIEF);
        policy("gold", Optional.of(MINUTE), BRIEF);
        requireAllStayFor(7 * DAY);
    }

    @Test
    void ofSeveralPoliciesTheLongestApplies() {
        policy("tin", Optional.of(7 * DAY), BRIEF);
        tag("tin", true);
        delete();
        requireAllStayFor(7 * DAY);
    }

    @Test
    void onePolicyWithoutTheSettingKeepsThemEvenIfItHasOnlyJustMatched() {
        policy("tin", Optional.empty(), BRIEF);
        label("tin", true);
        delete();
        requireAllStay();
    }

    @Test
    void optingOutKeepsThemAndOptingInAgainDoesNotReachBack() {
        delete();
        policy("gold", Optional.empty(), BRIEF);
        policy("gold", Optional.of(DAY), BRIEF);
        requireAllStay();
    }

    @Test
    void removingThePolicyKeepsThem() {
        delete();
        site.change(clock().toLog(new BackupChange.RemovePolicy("gold", site.nowMs, site.seed)));
        requireAllStay();
    }

    @Test
    void aVolumesOwnScheduleKeepsThem() {
        var own =
                new BackupChange.SetSchedule(
                        List.of(db), "paris", List.of(BRIEF), false, site.nowMs, site.seed);
        site.change(clock().toLog(new BackupChange.Reschedule(own, Optional.empty())));
        delete();
        requireAllStay();
    }

    @Test
    void aReturnFromTheTrashKeepsThem() {
        trash();
        site.log(new VolumeCommand.RestoreVolume(db, "back")).orThrow();
        assertThat(site.backups().chain(chain).name()).isEqualTo("back");
        delete();
        requireAllStay();
    }

    @Test
    void aDemotedVolumeKeepsThem() {
        site.change(new BackupChange.Demote(db, true));
        delete();
        requireAllStay();
    }

    @Test
    void aRecoveryKeepsThem() {
        delete();
        site.recoverMeta();
        requireAllStay();
    }

    @Test
    void clocksThatJumpExpireNothing() {
        delete();
        assertThat(
                        new RetentionClock(site.state, clocks().hearOfJump(YEAR).clock().time())
                                .expiryOfDeleted())
                .isEmpty();
    }
}
