package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.backupStoreOf;
import static io.mirach.server.metadata.BackupSite.MINUTE;
import static io.mirach.server.metadata.BackupSite.RULES;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.Project;
import io.mirach.model.Reservations;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.ReservationChange.Action;
import io.mirach.protocol.cluster.Reserve;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Follower;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Orders about backups that cross moves, erasures and recoveries. */
class BackupCrossingsTest {
    private static final String OTHER_KEY = "file-" + "1".repeat(32);

    private final BackupSite site = new BackupSite(1);
    private final VolumeId db = site.create("db");
    private final long schedule = site.schedule(RULES, db);
    private final List<Backup> first = site.backUp(schedule);

    private void moveTo(String project) {
        site.log(
                        new ReplayOnly.SetProject(
                                project,
                                new Project.QuotaChange(
                                        Optional.empty(), Optional.empty(), Optional.empty())))
                .orThrow();
        site.log(
                        new VolumeCommand.SetLabels(
                                db,
                                new VolumeLabels.Change(Optional.of(project), Map.of(), List.of())))
                .orThrow();
    }

    private long shredProject() {
        return site.change(
                new BackupChange.OrderErasure(
                        "default", Optional.empty(), Optional.empty(), "officer", site.nowMs));
    }

    private static BackupChange failBack(VolumeId volume, List<Backup> set) {
        return new BackupChange.Follow(
                "paris",
                true,
                List.of(
                        new BackupChange.Target(
                                set.get(0),
                                Optional.of(volume),
                                "db",
                                "default",
                                MetaFixtures.slots(),
                                Optional.empty())),
                0);
    }

    @Test
    void aVolumeDoesNotFailBackToTheChainThatItWasPromotedFrom() {
        BackupSite second = new BackupSite(2);
        Follower standby = second.follow(true, first, Optional.empty());
        second.apply(standby.id(), first);
        assertThat(second.promote(standby.id())).isEqualTo(ErrorCode.OK);
        second.settle();
        VolumeId copy = standby.volumes().get(0);

        assertThat(second.tried(failBack(copy, first))).isEqualTo(ErrorCode.CONFLICT);
        long renewed =
                site.change(
                        new BackupChange.SetSchedule(
                                List.of(db), "paris", RULES, true, site.nowMs, site.seed));
        assertThat(second.tried(failBack(copy, site.backUp(renewed)))).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aFailbackClearsTheReservationThatHostsHaveLeft() {
        site.log(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("gw"))).orThrow();
        site.log(MetaFixtures.orderHost(db, "nqn.a", Attachment.Mode.SHARED, false, "gw"))
                .orThrow();
        Epoch epoch =
                new Epoch(
                        site.log(MetaFixtures.takeOver(site.image().accessTo(db), "nqn.a", "gw"))
                                .orThrow()
                                .id());
        int version = 0;
        for (Action action : List.of(Action.REGISTER, Action.ACQUIRE)) {
            ReservationChange change =
                    new ReservationChange(
                            action,
                            site.seed,
                            Optional.of(1L),
                            1,
                            Optional.of(Reservations.Type.WRITE_EXCLUSIVE));
            site.log(
                            new HostCommand.ChangeReservations(
                                    new Reserve(db, epoch, "gw", version++, change)))
                    .orThrow();
        }
        site.log(new HostCommand.Withdraw(db, "nqn.a")).orThrow();
        site.settle();
        BackupSite second = new BackupSite(2);
        List<Backup> theirs = second.backUp(second.schedule(RULES, second.create("db")));

        long follower = site.change(failBack(db, theirs));
        site.settle();
        site.apply(follower, theirs);

        assertThat(site.image().accessTo(db).reservations()).isEmpty();
    }

    @Test
    void aVolumeThatHasLeftAShreddedProjectKeepsItsSchedule() {
        moveTo("red");
        site.addKey(OTHER_KEY, "red", Optional.empty());
        shredProject();

        assertThat(site.backups().schedulesOf(db)).hasSize(1);
        assertThat(site.backUp(schedule).get(0).terms().key()).isEqualTo(OTHER_KEY);
    }

    @Test
    void aProjectGetsNoKeyThatItsUnfinishedErasureWouldMiss() {
        long erasure = shredProject();
        BackupChange add =
                new BackupChange.AddKey(
                        "default", Optional.of(db), new WrappedKey(OTHER_KEY, "sample", "check"));
        assertThat(site.tried(add)).isEqualTo(ErrorCode.CONFLICT);

        site.change(
                new BackupChange.ConfirmErasure(
                        erasure, Map.of(BackupSite.KEY, Map.of()), "officer", site.nowMs));
        assertThat(site.tried(add)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void anErasureDoesNotOpenAHalfRestoredVolume() {
        Follower restore = site.follow(false, first, Optional.empty());
        site.fill(restore.id(), first);
        site.recoverMeta();
        shredProject();

        assertThat(site.attach(restore.volumes().get(0))).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void aRestoreWhoseGroupIsRecoveredBeforeItOpensIsCheckedAgain() {
        Follower restore = site.follow(false, first, Optional.empty());
        site.report(site.fill(restore.id(), first)).orThrow();
        site.recoverGroup();
        assertThat(site.attach(restore.volumes().get(0))).isEqualTo(ErrorCode.CONFLICT);

        site.apply(restore.id(), first);
        assertThat(site.attach(restore.volumes().get(0))).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aBackupNeverGoesIntoAChainOfAnotherProject() {
        moveTo("red");
        site.recoverMeta();
        moveTo("default");
        site.backUp(schedule);

        assertThat(site.chain(db).project()).isEqualTo("default");
    }

    @Test
    void aStoreWithLockedSchedulesDoesNotMoveToAPlaceWithoutLocks() {
        UUID id = site.backups().store("paris").id();
        BackupChange move =
                new BackupChange.AddStore(backupStoreOf("paris", "/copy", id, true, false));
        site.schedule(List.of(new BackupRule(MINUTE, MINUTE, true)), db);
        assertThat(site.tried(move)).isEqualTo(ErrorCode.CONFLICT);

        site.schedule(RULES, db);
        assertThat(site.tried(move)).isEqualTo(ErrorCode.OK);
    }
}
