package io.mirach.model.backup;

import java.util.List;
import java.util.Objects;

/**
 * What is decided about a backup when its snapshot is taken.
 *
 * @param others the backups of the same instant, of the schedule's other volumes
 * @param rules of that schedule
 * @param lockedUntilMs since 1970; 0 if it is not locked
 * @param last whether the volume was demoted, so that nothing was written after it
 */
public record Backup(
        BackupId id,
        ChainTerms terms,
        long takenAtMs,
        SavedVolume volume,
        List<BackupId> others,
        List<BackupRule> rules,
        long lockedUntilMs,
        boolean last) {
    public static final int MAX_PER_SET = 32;

    /** Of the names of the snapshots that chains and standbys hold. */
    public static final String SNAPSHOT_PREFIX = "backup-";

    public Backup {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(terms, "terms");
        Objects.requireNonNull(volume, "volume");
        others = List.copyOf(others);
        rules = BackupRule.check(rules);
    }
}
