package io.mirach.admin.backup;

import static io.mirach.admin.backup.BackupPaths.filled;

import io.mirach.admin.AdminCall;
import io.mirach.model.backup.BackupId;
import java.util.UUID;

/** Builds the calls that change backups, standbys and their keys. Nothing is sent. */
public final class BackupCalls {
    private BackupCalls() {}

    public static AdminCall addStore(AddStoreRequest request) {
        return AdminCall.repeatablePost(BackupPaths.STORES, request);
    }

    public static AdminCall removeStore(String store) {
        return AdminCall.delete(filled(BackupPaths.STORE, store));
    }

    public static AdminCall schedule(BackupScheduleRequest request) {
        return AdminCall.post(BackupPaths.SCHEDULES, request);
    }

    public static AdminCall setPolicy(BackupPolicyRequest request) {
        return AdminCall.post(BackupPaths.POLICIES, request);
    }

    public static AdminCall removePolicy(String name) {
        return AdminCall.delete(filled(BackupPaths.POLICY, name));
    }

    public static AdminCall unschedule(UUID chain) {
        return AdminCall.delete(filled(BackupPaths.CHAIN_SCHEDULE, chain));
    }

    public static AdminCall removeChain(UUID chain) {
        return AdminCall.delete(filled(BackupPaths.CHAIN, chain));
    }

    public static AdminCall backUp(UUID chain) {
        return AdminCall.post(filled(BackupPaths.BACKUPS, chain));
    }

    public static AdminCall remove(BackupId backup) {
        return AdminCall.delete(filled(BackupPaths.BACKUP, backup.chain(), backup.number()));
    }

    public static AdminCall verify(BackupId backup) {
        return AdminCall.post(filled(BackupPaths.VERIFY, backup.chain(), backup.number()));
    }

    public static AdminCall sweep(UUID chain) {
        return AdminCall.post(filled(BackupPaths.SWEEP, chain));
    }

    public static AdminCall restore(BackupRestoreRequest request) {
        return AdminCall.post(BackupPaths.RESTORES, request);
    }

    public static AdminCall cancelRestore(long id) {
        return AdminCall.delete(filled(BackupPaths.RESTORE, id));
    }

    public static AdminCall createStandby(StandbyRequest request) {
        return AdminCall.post(BackupPaths.STANDBYS, request);
    }

    public static AdminCall promote(long standby, PromoteRequest request) {
        return AdminCall.post(filled(BackupPaths.PROMOTE, standby), request);
    }

    public static AdminCall stopStandby(long standby) {
        return AdminCall.delete(filled(BackupPaths.STANDBY, standby));
    }

    public static AdminCall demote(String volume) {
        return AdminCall.post(filled(BackupPaths.DEMOTION, volume));
    }

    /**
     * Does without the stores, so standbys take the final backup for current until the next one.
     */
    public static AdminCall forceUndoDemotion(String volume) {
        return AdminCall.delete(filled(BackupPaths.DEMOTION, volume) + "?force=true");
    }

    public static AdminCall undoDemotion(String volume) {
        return AdminCall.delete(filled(BackupPaths.DEMOTION, volume));
    }

    public static AdminCall addKey(AddKeyRequest request) {
        return AdminCall.repeatablePost(BackupPaths.KEYS, request);
    }

    public static AdminCall checkKey(String key, KeyCheckRequest request) {
        return AdminCall.repeatablePost(filled(BackupPaths.KEY_CHECK, key), request);
    }

    public static AdminCall rotateKey(String key) {
        return AdminCall.post(filled(BackupPaths.KEY_ROTATE, key));
    }

    public static AdminCall orderErasure(ErasureRequest request) {
        return AdminCall.repeatablePost(BackupPaths.ERASURES, request);
    }
}
