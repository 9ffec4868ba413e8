package io.mirach.model;

import java.util.OptionalInt;

/**
 * Which formats a cluster may use. All that an older release cannot read belongs to a level, and
 * nobody logs, stores or forwards it below that level. {@code docs/internals/versions.md} lists
 * what each level has.
 *
 * @param inForce what may be used
 * @param required what a program needs to take part; higher than {@code inForce} during a raise
 */
public record ClusterLevel(int inForce, int required) {
    /** The highest level that this build can work at. */
    public static final int NEWEST = 7;

    /**
     * The lowest level at which a cluster serves. Below it, nodes only replay, report and raise.
     */
    public static final int OLDEST_SERVING = 6;

    /**
     * From this level on only the meta group has the whole map, and snapshots are records of their
     * own.
     */
    public static final int MAP_IN_PARTS = 2;

    /** From this level on a cluster can have keys, tokens and an audit log. */
    public static final int TRUST = 3;

    /** From this level on users can log in at an OpenID Connect provider. */
    public static final int SSO = 6;

    /** From this level on rights, times and a project's limits are checked where entries apply. */
    public static final int CHECKS_AT_APPLY = 4;

    /** From this level on volumes can be ordered for hosts, and gateways tell NVMe addresses. */
    public static final int HOST_ORDERS = 4;

    /** From this level on the API and the roles have what the drivers of platforms need. */
    public static final int PLATFORMS = 4;

    /** From this level on a cluster can have backup stores, chains and standbys. */
    public static final int BACKUPS = 4;

    /** From this level on a follower can have its leaders' writes wait for its cleaner. */
    public static final int WRITES_WAIT = 5;

    /** From this level on sites exchange marks about promotions and demotions between backups. */
    public static final int HANDOVERS = 5;

    /** From this level on workers survey key versions, and a new one waits for its check. */
    public static final int KEY_VERSIONS = 5;

    /** From this level on the meta leader answers dry runs. */
    public static final int DRY_RUNS = 5;

    /** From this level on there are backup policies, and grace periods for changes of retention. */
    public static final int POLICIES = 5;

    /**
     * From this level on neither later changes of retention nor clocks cut a grace period short.
     */
    public static final int KEPT_RETENTION = 6;

    /** From this level on a backup policy can expire the backups of deleted volumes. */
    public static final int DELETED_VOLUMES = 6;

    /** From this level on slots move between placement groups, and groups and pools can go. */
    public static final int MOVES = 6;

    /** From this level on projects can be encrypted. */
    public static final int DATA_KEYS = 6;

    /** From this level on a cluster can have alert targets. */
    public static final int ALERTS = 6;

    /** From this level on a cluster can have a recovery key, and then takes only LUKS disks. */
    public static final int ENCRYPTED_DISKS = 6;

    /** From this level on a cluster can have pools, and gain placement groups. */
    public static final int POOLS = 4;

    /** From this level on one command changes any {@link VolumeOption}. */
    public static final int VOLUME_OPTIONS = 5;

    /** From this level on the metadata group keeps a history of events. */
    public static final int EVENTS = 5;

    /** From here on, host orders can have secrets. */
    public static final int HOST_SECRETS = 5;

    /** From here on, hosts can make persistent reservations. */
    public static final int RESERVATIONS = 5;

    /** From this level on a volume's step is refused if a recovery precedes it in the log. */
    public static final int RECOVERY_GUARD = 5;

    /** From this level on clones of snapshots with the same content share one layer. */
    public static final int SHARED_LAYERS = 5;

    /** From this level on a reverted cluster continues its backups in new chains. */
    public static final int REVERSIONS = 5;

    /** From this level on recoveries keep the snapshots of backups, and quotas cover them. */
    public static final int GUARDED_SNAPSHOTS = 6;

    /** From this level on chains from before a recovery or reversion are verified. */
    public static final int FROZEN_VERIFICATION = 6;

    /** From this level on backup stores record the identity and names of each chain's volume. */
    public static final int CHAIN_RECORDS = 5;

    /** From this level on a recovery withdraws a waiting promotion, and standbys keep own tags. */
    public static final int TRACKED_STANDBYS = 6;

    /** From this level on a digest is refused if a recovery has overtaken it. */
    public static final int GUARDED_DIGESTS = 6;

    /** From this level on the metadata has what keeps the defaults safe; see versions.md. */
    public static final int SAFE_DEFAULTS = 7;

    /** As programs tell it in their messages. Those of level 0 tell nothing. */
    public static final OptionalInt TOLD = OptionalInt.of(NEWEST);

    public static final ClusterLevel FIRST = new ClusterLevel(0, 0);

    public ClusterLevel {
        if (inForce < 0 || required < inForce) {
            throw new IllegalArgumentException("level " + inForce + ", raised to " + required);
        }
    }

    public boolean beingRaised() {
        return required > inForce;
    }
}
