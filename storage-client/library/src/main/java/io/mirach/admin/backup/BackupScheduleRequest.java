package io.mirach.admin.backup;

import io.mirach.model.VolumeName;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import java.util.List;
import java.util.Objects;

/**
 * Backs volumes up together. They leave their other schedules of that store, and keep their chains.
 *
 * @param newChain begin new chains, with new random keys and whole backups
 */
public record BackupScheduleRequest(
        List<String> volumes, String store, List<BackupRule> rules, Boolean newChain) {
    public BackupScheduleRequest {
        volumes = volumes.stream().map(VolumeName::check).distinct().toList();
        VolumeName.check(store);
        rules = BackupRule.check(rules);
        newChain = Objects.requireNonNullElse(newChain, false);
        if (volumes.isEmpty() || volumes.size() > Backup.MAX_PER_SET) {
            throw new IllegalArgumentException(
                    "a schedule has 1 to " + Backup.MAX_PER_SET + " volumes");
        }
    }
}
