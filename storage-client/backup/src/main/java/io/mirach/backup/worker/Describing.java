package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.backup.chain.ChainRecords;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.ObjectStore;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.ChainRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/** Writes a chain's record to its store. */
final class Describing {
    private Describing() {}

    /** The record is logged first, so the store never has a newer one than the cluster knows. */
    static void run(Workshop shop, Consumer<JobStep> log, BackupJob.Describe job) {
        ChainRecord record = completed(shop, job.store(), job.description());
        log.accept(
                new JobStep.Described(
                        job.chain(), job.description().previousAtMs(), record, false));
        ObjectStore store = shop.checked(job.store());
        StoredChain chain =
                new StoredChain(
                        store,
                        job.chain(),
                        new WorkerKeys(store, shop.keys()).unwrap(job.chain(), job.key()));
        ChainRecords.put(chain, record, job.description().lockedUntilMs());
        log.accept(new JobStep.Described(job.chain(), record.atMs(), record, true));
    }

    /**
     * Before a manifest, so that no reader finds a chain without its links. It also repairs a lost
     * record.
     */
    static void ensure(
            Workshop shop,
            BackupStore store,
            StoredChain chain,
            BackupJob.Description description) {
        ChainRecords.put(chain, completed(shop, store, description), description.lockedUntilMs());
    }

    /** Only the store knows the identity of a volume that came from another cluster. */
    private static ChainRecord completed(
            Workshop shop, BackupStore store, BackupJob.Description description) {
        ChainRecord record = description.record();
        List<UUID> predecessors = record.lineage().predecessors();
        if (description.previousAtMs() != 0 || predecessors.isEmpty()) {
            return record;
        }
        try {
            return ChainRecords.newest(
                            StoredChain.open(shop.checked(store), predecessors.get(0), shop.keys()))
                    .map(earlier -> record.ofVolume(earlier.lineage().volume()))
                    .orElse(record);
        } catch (MirachException e) {
            if (e.code() == ErrorCode.STORE_FAILED) {
                throw e;
            }
            // The list of predecessors still ties the chains together.
            return record;
        }
    }
}
