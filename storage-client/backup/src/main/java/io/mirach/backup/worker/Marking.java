package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.backup.chain.Marks;
import io.mirach.backup.store.ObjectStore;

/** Writes and reads {@link Marks} outside backups. It needs no key. */
final class Marking {
    private Marking() {}

    static void exchange(Workshop shop, RunningJob running, BackupJob.ExchangeMarks job) {
        ObjectStore store = shop.checked(job.store());
        for (BackupJob.Watch watch : job.watches()) {
            Marks.successor(store, watch)
                    .ifPresent(
                            found -> running.log(new JobStep.SuccessorFound(watch.chain(), found)));
            watch.origin().ifPresent(origin -> Marks.putPromoted(store, origin, watch.chain()));
        }
    }

    static void reopened(Workshop shop, BackupJob.MarkReopened job) {
        ObjectStore store = shop.checked(job.store());
        job.backups().forEach(backup -> Marks.putReopened(store, backup));
    }
}
