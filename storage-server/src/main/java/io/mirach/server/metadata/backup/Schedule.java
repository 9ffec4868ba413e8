package io.mirach.server.metadata.backup;

import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Region;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Chains of one store whose backups are of the same instants.
 *
 * @param wish for a backup before its time
 * @param demoted whether its volumes are closed, and get only backups that are wished for
 * @param run the backup that is under way
 */
public record Schedule(
        long id,
        String store,
        List<UUID> chains,
        List<BackupRule> rules,
        boolean wish,
        boolean demoted,
        Optional<Run> run) {

    /**
     * @param attempt unique in the cluster; 0 before the first
     * @param worker who got that attempt
     * @param uploads one for each chain
     */
    public record Run(
            boolean wished, long attempt, String worker, boolean complete, List<Upload> uploads) {}

    /**
     * @param regions those that differ from the previous backup's, and are in the store
     */
    public record Upload(
            Backup backup,
            VolumeId volume,
            long snapshot,
            List<Integer> rewrite,
            List<Region> regions) {
        public UUID chain() {
            return backup.id().chain();
        }
    }

    public List<Upload> uploads() {
        return run.map(Run::uploads).orElse(List.of());
    }

    Schedule with(Optional<Run> next) {
        return new Schedule(id, store, chains, rules, wish, demoted, next);
    }

    Schedule with(List<UUID> nextChains, List<BackupRule> nextRules) {
        return new Schedule(id, store, nextChains, nextRules, wish, demoted, run);
    }

    Schedule wishing(boolean next) {
        return new Schedule(id, store, chains, rules, next, demoted, run);
    }

    /** Either way a backup follows, so that standbys learn of it. */
    Schedule demoting(boolean next) {
        return new Schedule(id, store, chains, rules, true, next, run);
    }
}
