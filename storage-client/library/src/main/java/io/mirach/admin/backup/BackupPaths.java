package io.mirach.admin.backup;

import io.mirach.model.VolumeName;

/** The routes about backups. */
public final class BackupPaths {
    public static final String STORES = "/v1/backup-stores";
    public static final String STORE = STORES + "/{name}";
    public static final String STORED_CHAINS = STORE + "/chains";
    public static final String STORED_BACKUPS = STORED_CHAINS + "/{chain}/backups";
    public static final String SCHEDULES = "/v1/backup-schedules";
    public static final String SCHEDULE_PREVIEW = SCHEDULES + "/preview";
    public static final String POLICIES = "/v1/backup-policies";
    public static final String POLICY = POLICIES + "/{name}";
    public static final String POLICY_PREVIEW = "/v1/backup-policy-preview";
    public static final String CHAINS = "/v1/backup-chains";
    public static final String CHAIN = CHAINS + "/{chain}";
    public static final String CHAIN_SCHEDULE = CHAIN + "/schedule";
    public static final String SWEEP = CHAIN + "/sweep";
    public static final String BACKUPS = CHAIN + "/backups";
    public static final String BACKUP = BACKUPS + "/{number}";
    public static final String VERIFY = BACKUP + "/verify";
    public static final String SUMMARY = "/v1/backup-summary";
    public static final String OF_VOLUME = "/v1/volumes/{name}/backups";
    public static final String UNPROTECTED = "/v1/volumes-without-backups";
    public static final String CHOICE = "/v1/backup-choices/{store}/{source}";
    public static final String RESTORES = "/v1/restores";
    public static final String RESTORE = RESTORES + "/{id}";
    public static final String STANDBYS = "/v1/standbys";
    public static final String STANDBY = STANDBYS + "/{id}";
    public static final String PROMOTE = STANDBY + "/promote";
    public static final String DEMOTION = "/v1/volumes/{name}/demotion";
    public static final String KEYS = "/v1/backup-keys";
    public static final String STORED_KEYS = STORE + "/keys";
    public static final String KEY_CHECK = KEYS + "/{name}/check";
    public static final String KEY_ROTATE = KEYS + "/{name}/rotate";
    public static final String ERASURES = "/v1/erasures";
    public static final String ERASURE_CERTIFICATE = ERASURES + "/{id}/certificate";
    public static final String WORK = "/v1/backup-work";
    public static final String REPORTS = WORK + "/reports";

    private BackupPaths() {}

    /** A route with its parameters filled in, in their order. */
    public static String filled(String route, Object... values) {
        String path = route;
        for (Object value : values) {
            path = path.replaceFirst("\\{\\w+}", VolumeName.check(value.toString()));
        }
        return path;
    }
}
