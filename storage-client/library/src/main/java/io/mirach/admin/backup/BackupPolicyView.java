package io.mirach.admin.backup;

import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.Problem;
import java.util.List;

/**
 * A backup policy, and the state of its volumes.
 *
 * @param volumes how many it matches
 * @param backedUp how many of them have a schedule and a backup in its store
 * @param ownSchedule how many have a schedule of their own there, which takes precedence
 * @param blocked how many cannot be backed up at present
 * @param problems of up to 100 blocked volumes, those that need attention first
 */
public record BackupPolicyView(
        BackupPolicy policy,
        int volumes,
        int backedUp,
        int ownSchedule,
        int blocked,
        List<Blocked> problems) {
    /**
     * Why a volume cannot be backed up.
     *
     * @param unscheduled whether it gets no schedule until an administrator fixes the problem
     */
    public record Blocked(String volume, Problem problem, boolean unscheduled) {}
}
