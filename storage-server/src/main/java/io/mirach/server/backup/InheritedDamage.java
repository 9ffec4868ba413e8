package io.mirach.server.backup;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Schedule;
import java.util.Optional;

/** Restarts a backup that builds on pieces which were found damaged after it began. Pure. */
public final class InheritedDamage {
    private static final Problem WHY =
            new Problem(
                    ErrorCode.BACKUP_DAMAGED.name(),
                    "the previous backup was found damaged meanwhile",
                    "wait: the backup starts again, and uploads the damaged regions");

    private InheritedDamage() {}

    /** What to log in place of a worker's step, if anything. */
    public static Optional<JobStep.Abandoned> instead(Backups backups, JobStep step) {
        if (step instanceof JobStep.Uploaded some) {
            return instead(backups, some.schedule(), some.attempt());
        }
        return step instanceof JobStep.Complete all
                ? instead(backups, all.schedule(), all.attempt())
                : Optional.empty();
    }

    private static Optional<JobStep.Abandoned> instead(
            Backups backups, long schedule, long attempt) {
        return Optional.ofNullable(backups.schedules().get(schedule))
                .flatMap(Schedule::run)
                .filter(
                        run ->
                                !run.complete()
                                        && run.uploads().stream()
                                                .anyMatch(
                                                        upload ->
                                                                inherits(
                                                                        backups.chain(
                                                                                upload.chain()),
                                                                        upload)))
                .map(run -> new JobStep.Abandoned(schedule, attempt, Optional.empty(), WHY));
    }

    private static boolean inherits(Chain chain, Schedule.Upload upload) {
        return chain.base().isPresent() && !upload.rewrite().containsAll(chain.rewrite());
    }
}
