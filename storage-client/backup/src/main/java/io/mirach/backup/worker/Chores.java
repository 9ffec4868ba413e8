package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.backup.chain.ChainVerification;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.chain.Sweep;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.WrappedChainKey;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** The upkeep of a chain. */
final class Chores {
    private Chores() {}

    /** Returns what is to be logged. */
    static JobStep run(Workshop shop, RunningJob running, BackupJob.Upkeep job) {
        ObjectStore store = shop.checked(job.store());
        new UnknownBackups(store, running::log).requireNone(job);
        if (job.chore() == BackupJob.Chore.REMOVE) {
            return done(job, StoredChain.remove(store, job.chain()) ? 1 : 0, Set.of(), Set.of());
        }
        WrappedChainKey key = job.key().orElseThrow();
        WorkerKeys keys = new WorkerKeys(store, shop.keys());
        byte[] plain = keys.unwrap(job.chain(), key);
        StoredChain chain = new StoredChain(store, job.chain(), plain);
        switch (job.chore()) {
            case WRAP_AGAIN -> {
                WrappedChainKey next =
                        new WrappedChainKey(
                                key.number() + 1,
                                (int) job.number(),
                                keys.wrap(key.wrapped().key(), job.sample(), plain));
                putKey(keys, chain, next, job);
                return new JobStep.Wrapped(job.chain(), next);
            }
            case UNPUBLISH -> job.backups().forEach(chain::unpublish);
            case SWEEP ->
                    new DamageReports(shop, running)
                            .mark(
                                    job.chain(),
                                    Sweep.run(chain, job.number(), job.backups(), job.settled()),
                                    Set.of());
            default -> {
                // An ended chain has no backups that would repair it.
                putKey(keys, chain, key, job);
                ChainVerification verification = new ChainVerification(chain, shop.pace(), running);
                ChainVerification.Damage damage =
                        job.chore() == BackupJob.Chore.VERIFY
                                ? verification.whole(job.number(), job.backups())
                                : verification.share((int) job.number(), job.backups());
                shop.checked(job.store());
                if (damage.backups().isEmpty()) {
                    new DamageReports(shop, running).afterSound(verification, job);
                }
                return done(job, job.number(), damage.backups(), damage.regions());
            }
        }
        return done(
                job,
                job.number(),
                job.chore() == BackupJob.Chore.UNPUBLISH ? job.backups() : Set.of(),
                Set.of());
    }

    private static void putKey(
            WorkerKeys keys, StoredChain chain, WrappedChainKey key, BackupJob.Upkeep job) {
        keys.put(chain.id(), key, job.lockedUntilMs());
        chain.lockKeys(job);
    }

    private static JobStep done(
            BackupJob.Upkeep job, long number, Collection<Long> backups, Set<Integer> regions) {
        return new JobStep.ChoreDone(
                job.chain(),
                job.chore(),
                number,
                List.copyOf(backups),
                List.copyOf(regions),
                job.settled());
    }
}
