package io.mirach.server.admin;

import io.mirach.admin.ClusterRecoveryView;
import io.mirach.model.trust.Caller;

/**
 * Recovers the meta group from this node's replica. It needs no meta leader. Blocks. Thread-safe.
 */
public interface ClusterRecovery {
    /** Fails as {@link #recover} would. */
    ClusterRecoveryView look();

    /**
     * Returns once the new meta group is durable; the node then starts again. Safe to repeat.
     *
     * @param action for the audit log
     */
    ClusterRecoveryView recover(Caller caller, String action);
}
