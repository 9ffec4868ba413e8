package io.mirach.admin.backup;

import java.util.List;

/**
 * How well the volumes are protected.
 *
 * @param workers those that ask for work
 * @param withoutBackups volumes that have no schedule or no backup yet; standbys do not count
 */
public record BackupSummaryView(
        List<String> workers, int stores, int withBackups, int withoutBackups, int standbys) {}
