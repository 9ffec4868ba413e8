package io.mirach.admin.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.RetentionGrace;
import io.mirach.model.VolumeName;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Backs volumes up together. They leave their other schedules of that store, and keep their chains.
 *
 * @param newChain begin new chains, with new random keys and whole backups
 * @param graceMs how long replaced rules still apply, also those of earlier changes; default: 24
 *     hours for this change
 */
public record BackupScheduleRequest(
        List<String> volumes,
        String store,
        List<BackupRule> rules,
        Boolean newChain,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> graceMs) {
    public BackupScheduleRequest {
        graceMs = RetentionGrace.check(graceMs);
        volumes = volumes.stream().map(VolumeName::check).distinct().toList();
        VolumeName.check(store);
        rules = BackupRule.check(rules);
        newChain = Objects.requireNonNullElse(newChain, false);
        if (volumes.isEmpty() || volumes.size() > Backup.MAX_PER_SET) {
            throw new IllegalArgumentException(
                    "a schedule has 1 to " + Backup.MAX_PER_SET + " volumes");
        }
    }

    /** With the default grace period. */
    public BackupScheduleRequest(
            List<String> volumes, String store, List<BackupRule> rules, Boolean newChain) {
        this(volumes, store, rules, newChain, Optional.empty());
    }
}
