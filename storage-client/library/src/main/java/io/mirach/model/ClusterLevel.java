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

    /** From this level on the metadata has what keeps the defaults safe; see versions.md. */
    public static final int SAFE_DEFAULTS = 7;

    /** From this level on no leader has a read lease, and every leader honours permits. */
    public static final int PERMITS = 7;

    /** From this level on replicas are compared by two checksums of each block. */
    public static final int CONDENSED_DIGESTS = 7;

    // Apply and the meta group's recovery read the next six, for states from before a raise.
    // Without them, a replica that lags across that raise would diverge.

    /** From this level on snapshots are records of their own. */
    public static final int MAP_IN_PARTS = 2;

    /** The lowest level that a recovery of the meta group writes. */
    public static final int CHECKS_AT_APPLY = 4;

    /** From this level on a change gives a volume a new revision. */
    public static final int PLATFORMS = 4;

    /** From this level on a chain that ends notes its last backup as decided. */
    public static final int REVERSIONS = 5;

    /** From this level on the chains of a volume follow its return from the trash. */
    public static final int DELETED_VOLUMES = 6;

    /** From this level on slots move, so a recovery asks the placement groups about them. */
    public static final int MOVES = 6;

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
