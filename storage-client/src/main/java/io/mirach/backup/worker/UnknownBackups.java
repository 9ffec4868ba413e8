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
    /**
     * @param complete whether an earlier attempt may have published this backup
     */
    void requireNone(BackupJob.Source source, boolean complete) {
        BackupId own = source.backup().id();
        requireNone(
                own.chain(),
                source.base().map(HeldBackup::number).orElse(0L),
                complete ? own.number() : own.number() - 1);
    }

    void requireNone(BackupJob.Upkeep job) {
        switch (job.chore()) {
            // A chain from before a recovery of the metadata group may have any numbers.
            case REMOVE -> requireNone(job.chain(), 0, Long.MAX_VALUE);
            // One backup may be running.
            case SWEEP, VERIFY, VERIFY_SHARE ->
                    requireNone(job.chain(), newest(job.backups()), job.settled() + 1);
            default -> {}
        }
    }

    /**
     * @param expected higher numbers are reported
     * @param possible higher numbers stop the job in a cluster that is too old for the report
     */
    private void requireNone(UUID chain, long expected, long possible) {
        long newest = newest(StoredChain.numbers(store, chain));
        if (newest <= expected) {
            return;
        }
        BackupId found = new BackupId(chain, newest);
        ErrorCode answer = report(found, false);
        if (answer == ErrorCode.OK || (answer != ErrorCode.FENCED && newest > possible)) {
            throw failure(found, answer);
        }
    }

    /** The store has other content under one of the cluster's own numbers. */
    MirachException differs(BackupId backup) {
        return failure(backup, report(backup, true));
    }

    private ErrorCode report(BackupId backup, boolean differs) {
        try {
            log.accept(new JobStep.Unexpected(backup, differs, Scheduler.randomId()));
            return ErrorCode.OK;
        } catch (MirachException e) {
            return switch (e.code()) {
                // A leader of an older release cannot parse the step.
                case FENCED, UNSUPPORTED_VERSION, INVALID_ARGUMENT -> e.code();
                default -> throw e;
            };
        }
    }

    private static MirachException failure(BackupId backup, ErrorCode answer) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "the store has a backup %s of chain %s that this cluster does not remember: it was reverted or cloned"
                                .formatted(backup.number(), backup.chain()))
                .withRemedy(
                        answer == ErrorCode.OK
                                ? "that chain is preserved, and backups continue in a new one"
                                : "run 'mirach cluster upgrade', which preserves that chain and starts a new one");
    }

    private static long newest(List<Long> numbers) {
        return numbers.stream().reduce(0L, Math::max);
    }
}
