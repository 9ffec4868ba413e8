package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.backup.chain.StoreKeys;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;

/** What the meta leader wants to know of stores and keys. */
final class Questions {
    private Questions() {}

    static Object answer(Workshop shop, BackupJob job) {
        if (job instanceof BackupJob.TryStore store) {
            // A store that is known must not be made anew in its empty mount point.
            store.known()
                    .ifPresent(
                            id ->
                                    shop.checked(
                                            new BackupStore(
                                                    store.name(),
                                                    store.address(),
                                                    id,
                                                    false,
                                                    false,
                                                    Optional.empty())));
            return StoreIdentity.probe(
                    shop.unchecked(store.name(), store.address()), store.name(), store.address());
        }
        if (job instanceof BackupJob.ListChains list) {
            return shop.catalog(list.store()).chains(list.after(), list.limit());
        }
        if (job instanceof BackupJob.ListBackups list) {
            return shop.catalog(list.store()).backups(list.chain());
        }
        if (job instanceof BackupJob.Find find) {
            return shop.catalog(find.store())
                    .choose(find.source(), find.atMs(), find.number(), find.excluded(), find.own())
                    .toJson();
        }
        if (job instanceof BackupJob.WrapSample sample) {
            sample.other().ifPresent(shop.keys()::unwrap);
            return shop.keys().wrap(sample.key(), WorkerKeys.random());
        }
        if (job instanceof BackupJob.SurveyKeys survey) {
            return new StoreKeys(shop.checked(survey.store()), shop.keys()).survey(survey);
        }
        if (job instanceof BackupJob.ListKeys list) {
            return new StoreKeys(shop.checked(list.store()), shop.keys())
                    .list(list.after(), list.limit());
        }
        if (job instanceof BackupJob.HasKeyFile asked) {
            return shop.identityOf(asked.key()).equals(Optional.of(asked.file()));
        }
        String key = ((BackupJob.MissKey) job).key();
        return shop.keys()
                .absence(key)
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.CONFLICT,
                                                "a backup worker can still use key " + key)
                                        .withRemedy(
                                                "destroy it for each worker, then repeat the command"));
    }
}
