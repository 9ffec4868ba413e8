package io.mirach.server.metadata;

import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupStore;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Erasure;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Lapse;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.metadata.backup.WrappingKey;
import java.util.Optional;

/**
 * The records about backups, from level 4 on:
 *
 * <pre>
 * backup-next-id  backup-store/NAME  backup-key/NAME  backup-chain/ID
 * backup-schedule/ID  backup-follower/ID  backup-erasure/ID
 * backup-policy/NAME (level 5)  backup-lapse/VOLUME-STORE (level 7)
 * </pre>
 */
final class BackupRecords {
    private static final String NEXT_ID = "backup-next-id";
    private static final String STORE = "backup-store";
    private static final String POLICY = "backup-policy";
    private static final String KEY = "backup-key";
    private static final String CHAIN = "backup-chain";
    private static final String SCHEDULE = "backup-schedule";
    private static final String FOLLOWER = "backup-follower";
    private static final String ERASURE = "backup-erasure";
    private static final String LAPSE = "backup-lapse";

    private BackupRecords() {}

    static void between(Backups from, Backups to, MetaRecords.Changes changes) {
        if (from.nextId() != to.nextId()) {
            changes.put(NEXT_ID, to.nextId());
        }
        changes.between(STORE, from.stores(), to.stores());
        changes.between(POLICY, from.policies(), to.policies());
        changes.between(KEY, from.keys(), to.keys());
        changes.between(CHAIN, from.chains(), to.chains());
        changes.between(SCHEDULE, from.schedules(), to.schedules());
        changes.between(FOLLOWER, from.followers(), to.followers());
        changes.between(ERASURE, from.erasures(), to.erasures());
        changes.between(LAPSE, from.lapses(), to.lapses());
    }

    /** Empty if the record is of another kind. */
    static Optional<Backups> with(Backups all, String kind, byte[] value) {
        return switch (kind) {
            case NEXT_ID -> Optional.of(all.withNextId(MetaRecords.read(value, Long.class)));
            case STORE -> Optional.of(all.with(MetaRecords.read(value, BackupStore.class)));
            case POLICY -> Optional.of(all.with(MetaRecords.read(value, BackupPolicy.class)));
            case KEY -> Optional.of(all.with(MetaRecords.read(value, WrappingKey.class)));
            case CHAIN -> Optional.of(all.with(MetaRecords.read(value, Chain.class)));
            case SCHEDULE -> Optional.of(all.with(MetaRecords.read(value, Schedule.class)));
            case FOLLOWER -> Optional.of(all.with(MetaRecords.read(value, Follower.class)));
            case ERASURE -> Optional.of(all.with(MetaRecords.read(value, Erasure.class)));
            case LAPSE -> Optional.of(all.with(MetaRecords.read(value, Lapse.class)));
            default -> Optional.empty();
        };
    }
}
