package io.mirach.server.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.DeletedVolumes;
import io.mirach.server.metadata.backup.EndedSchedules;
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
                .map(image -> new EndedSchedules(state.backups(), image).due())
                .filter(due -> !due.isEmpty())
                .map(
                        due ->
                                new BackupChange.EndLapses(
                                        due,
                                        time.toSchedule(),
                                        seed.get(),
                                        new RuleChange(time.passedMs(), time.latestMs())));
    }

    /** What to log for a change of rules. */
    public BackupChange toLog(BackupChange.OfPolicies change) {
        return new BackupChange.Retaining(change, new RuleChange(time.passedMs(), time.latestMs()));
    }
}
