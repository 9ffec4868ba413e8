package io.mirach.server.metadata.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.RetentionGrace;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Region;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Chains of one store whose backups are of the same instants.
 *
 * @param wish for a backup before its time
 * @param demoted whether its volumes are closed, and get only backups that are wished for
 * @param run the backup that is under way
 * @param policies that its rules come from; none if it is its volumes' own
 */
public record Schedule(
        long id,
        String store,
        List<UUID> chains,
        List<BackupRule> rules,
        boolean wish,
        boolean demoted,
        Optional<Run> run,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> policies,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RetentionGrace> grace) {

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

    public Schedule {
        policies = Objects.requireNonNullElse(policies, List.of());
    }

    public List<Upload> uploads() {
        return run.map(Run::uploads).orElse(List.of());
    }

    Schedule with(Optional<Run> next) {
        return new Schedule(id, store, chains, rules, wish, demoted, next, policies, grace);
    }

    Schedule with(List<UUID> nextChains, List<BackupRule> nextRules) {
        return new Schedule(id, store, nextChains, nextRules, wish, demoted, run, policies, grace);
    }

    Schedule wishing(boolean next) {
        return new Schedule(id, store, chains, rules, next, demoted, run, policies, grace);
    }

    /** Either way a backup follows, so that standbys learn of it. */
    Schedule demoting(boolean next) {
        return new Schedule(id, store, chains, rules, true, next, run, policies, grace);
    }

    Schedule governed(List<String> nextPolicies, Optional<RetentionGrace> nextGrace) {
        return new Schedule(id, store, chains, rules, wish, demoted, run, nextPolicies, nextGrace);
    }
}
