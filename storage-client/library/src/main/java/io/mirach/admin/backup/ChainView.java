package io.mirach.admin.backup;

import io.mirach.admin.ExpiringView;
import io.mirach.model.RetentionGrace;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Problem;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The backups that this cluster has made of one volume in one store.
 *
 * @param volume its present name, or the last one
 * @param key the name of the wrapping key
 * @param rules of its schedule; none if it has ended
 * @param together the other volumes of that schedule
 * @param backups how many it has
 * @param lastNumber of the backup that was begun last
 * @param backingUp whether a backup is ordered or under way
 * @param late whether the newest backup is older than the schedule allows
 * @param successor the chain of a standby that was promoted
 * @param upkeep whether a verification, a sweep or other upkeep is due or under way
 * @param progress of the backup
 * @param upkeepProgress of a verification
 * @param problem why the last try of a backup failed
 * @param upkeepProblem why the last try of the upkeep failed
 * @param policies that its rules come from; none if the schedule is the volume's own
 * @param grace after a change of retention
 * @param expiring the backups that only the grace period retains
 * @param damaged the numbers of the backups that cannot be restored
 * @param keepDeletedMs if its volume was deleted and a policy expires its backups: how long they
 *     all stay once the volume has left the trash
 * @param expiresFromMs the end of that time; absent while the volume is in the trash
 */
public record ChainView(
        UUID id,
        String store,
        String volume,
        long volumeId,
        String project,
        String key,
        State state,
        long begunAtMs,
        List<BackupRule> rules,
        List<String> together,
        int backups,
        Optional<BackupView> newest,
        long lastNumber,
        boolean backingUp,
        boolean late,
        Optional<UUID> successor,
        boolean upkeep,
        Optional<JobProgress> progress,
        Optional<JobProgress> upkeepProgress,
        Optional<Problem> problem,
        Optional<Problem> upkeepProblem,
        List<String> policies,
        Optional<RetentionGrace> grace,
        Optional<ExpiringView> expiring,
        List<Long> damaged,
        Optional<Long> keepDeletedMs,
        Optional<Long> expiresFromMs) {
    public ChainView {
        policies = List.copyOf(policies);
        damaged = List.copyOf(damaged);
    }

    /** Where a chain is in its life. */
    public enum State {
        SCHEDULED,
        /** Its volume cannot be attached. One last backup is made. */
        DEMOTED,
        /**
         * It gets no further backups, and keeps those that it has, unless a policy expires them.
         */
        ENDED,
        /** Its objects are deleted, as soon as their locks allow. */
        REMOVING
    }
}
