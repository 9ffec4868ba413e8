package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.backup.chain.ChainVerification;
import io.mirach.backup.chain.Meter;
import io.mirach.backup.chain.StoredChain;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Has the cluster mark the backups that a job found damaged, and clear the marks that no longer
 * hold.
 */
record DamageReports(Workshop shop, RunningJob running) {
    /** The next backup writes the damaged regions whole. */
    void ofRestore(StoredChain chain) {
        ChainVerification.Damage found = encountered(chain);
        mark(chain.id(), found.backups(), found.regions());
    }

    /** It has already replaced what it found. */
    void ofBackup(StoredChain chain) {
        mark(chain.id(), encountered(chain).backups(), Set.of());
    }

    private ChainVerification.Damage encountered(StoredChain chain) {
        return new ChainVerification(chain, shop.pace(), Meter.NONE).encountered();
    }

    void mark(UUID chain, Set<Long> backups, Set<Integer> regions) {
        if (backups.isEmpty()) {
            return;
        }
        try {
            running.log(JobStep.ChoreDone.damage(chain, backups, regions));
        } catch (MirachException e) {
            // The chain may be another cluster's, or be on its way out.
            if (e.code() != ErrorCode.NO_SUCH_BACKUP && e.code() != ErrorCode.FENCED) {
                throw e;
            }
        }
    }

    /**
     * If a marked backup proves sound, the store was repaired, and the other marks may be outdated
     * too.
     */
    void afterSound(ChainVerification verification, BackupJob.Upkeep job) {
        if (job.chore() == BackupJob.Chore.VERIFY && job.damaged().contains(job.number())) {
            List<Long> others =
                    job.damaged().stream().filter(number -> number != job.number()).toList();
            for (long number : verification.readable(others, job.number())) {
                running.log(
                        new JobStep.ChoreDone(
                                job.chain(),
                                job.chore(),
                                number,
                                List.of(),
                                List.of(),
                                job.settled()));
            }
        }
    }
}
