package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.HeldBackup;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Stops a job before it changes a chain with backups that the cluster does not remember, because
 * the cluster was reverted or cloned. The metadata group decides, since a job's knowledge may be
 * stale.
 *
 * @param log returns once the step is logged
 */
record UnknownBackups(ObjectStore store, Consumer<JobStep> log) {
    void requireNone(BackupJob.Source source) {
        requireNone(source.backup().id().chain(), source.base().map(HeldBackup::number).orElse(0L));
    }

    void requireNone(BackupJob.Upkeep job) {
        switch (job.chore()) {
            case REMOVE -> requireNone(job.chain(), 0);

            case SWEEP, VERIFY, VERIFY_SHARE -> requireNone(job.chain(), newest(job.backups()));
            default -> {}
        }
    }

    /**
     * @param expected higher numbers are reported
     */
    private void requireNone(UUID chain, long expected) {
        long newest = newest(StoredChain.numbers(store, chain));
        if (newest <= expected) {
            return;
        }
        BackupId found = new BackupId(chain, newest);
        if (report(found, false)) {
            throw failure(found);
        }
    }

    /** The store has other content under one of the cluster's own numbers. */
    MirachException differs(BackupId backup) {
        report(backup, true);
        return failure(backup);
    }

    /** False if the cluster knows the backup by now. */
    private boolean report(BackupId backup, boolean differs) {
        try {
            log.accept(new JobStep.Unexpected(backup, differs, Scheduler.randomId()));
            return true;
        } catch (MirachException e) {
            if (e.code() != ErrorCode.FENCED) {
                throw e;
            }
            return false;
        }
    }

    private static MirachException failure(BackupId backup) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "the store has a backup %s of chain %s that this cluster does not remember: it was reverted or cloned"
                                .formatted(backup.number(), backup.chain()))
                .withRemedy("that chain is preserved, and backups continue in a new one");
    }

    private static long newest(List<Long> numbers) {
        return numbers.stream().reduce(0L, Math::max);
    }
}
