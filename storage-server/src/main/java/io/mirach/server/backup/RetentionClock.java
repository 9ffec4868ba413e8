package io.mirach.server.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.ClusterLevel;
import io.mirach.model.RetentionGrace;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.DeletedVolumes;
import io.mirach.server.metadata.backup.Lapses;
import io.mirach.server.metadata.backup.Retention;
import io.mirach.server.metadata.backup.RuleChange;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.time.AgreedTime;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The leader's part in retention: no backup and no grace period ends by a date that the clocks do
 * not confirm. Pure.
 */
public record RetentionClock(MetaState state, AgreedTime time) {
    /** Retention counts back from the published backup, so its date must have come. */
    public boolean letsExpire(JobStep step) {
        return time.expires()
                && step instanceof JobStep.Published done
                && Optional.ofNullable(state.backups().schedules().get(done.schedule()))
                        .flatMap(Schedule::run)
                        .filter(run -> run.attempt() == done.attempt())
                        .filter(run -> run.uploads().get(0).backup().takenAtMs() <= time.nowMs())
                        .isPresent();
    }

    private boolean keepsPromises() {
        return state.level().inForce() >= ClusterLevel.KEPT_RETENTION;
    }

    /** What to log for the chains of deleted volumes, which get no backup to count back from. */
    public Optional<BackupChange> expiryOfDeleted() {
        return state.image()
                .filter(any -> time.expires())
                .map(image -> new DeletedVolumes(state.backups(), image, time.nowMs()).due())
                .filter(due -> !due.isEmpty())
                .map(due -> new BackupChange.ExpireDeleted(due, time.nowMs()));
    }

    /** What to log for the schedules that can continue. */
    public Optional<BackupChange> endOfLapses(Supplier<UUID> seed) {
        return state.image()
                .filter(any -> !state.backups().lapses().isEmpty())
                .map(image -> new Lapses(state.backups(), image).due())
                .filter(due -> !due.isEmpty())
                .map(
                        due ->
                                new BackupChange.EndLapses(
                                        due,
                                        time.toSchedule(),
                                        seed.get(),
                                        new RuleChange(time.passedMs(), time.latestMs())));
    }

    /** Whether the policies may change its schedules now. New ones put no backup at risk. */
    public boolean mayCatchUp(VolumeId volume) {
        return keepsPromises()
                || time.expires()
                || state.backups().schedulesOf(volume).stream()
                        .allMatch(schedule -> schedule.policies().isEmpty());
    }

    /**
     * What to log for a change of rules. At level 5 it fails with CONFLICT if wrong clocks could
     * cut a grace period short.
     */
    public BackupChange toLog(BackupChange.OfPolicies change) {
        var safe =
                new BackupChange.Retaining(
                        change, new RuleChange(time.passedMs(), time.latestMs()));
        if (keepsPromises()) {
            return safe;
        }
        if (!time.expires() && retainsLess(after(change), after(safe))) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the nodes' clocks differ or have jumped, so this change could expire backups early")
                    .withRemedy("see 'mirach status', or raise the cluster's feature level");
        }
        return change;
    }

    private Backups after(BackupChange change) {
        return MetaTransition.apply(state, new BackupCommand(change)).next().backups();
    }

    private boolean retainsLess(Backups made, Backups safe) {
        for (Schedule schedule : made.schedules().values()) {
            Optional<RetentionGrace> owed =
                    Optional.ofNullable(safe.schedules().get(schedule.id()))
                            .flatMap(same -> Retention.graceInForce(same, time.passedMs()));
            if (!RetentionGrace.previousOf(owed).allMatch(each -> has(schedule, each))) {
                return true;
            }
        }
        return false;
    }

    private static boolean has(Schedule schedule, RetentionGrace.Previous owed) {
        return RetentionGrace.previousOf(schedule.grace())
                .anyMatch(
                        each ->
                                each.rules().equals(owed.rules())
                                        && each.changedAtMs() >= owed.changedAtMs()
                                        && each.untilMs() >= owed.untilMs());
    }
}
