package io.mirach.server.telemetry;

import io.mirach.admin.StatusView.BackupAge;
import java.util.List;

/**
 * What the metrics show of backups.
 *
 * @param backups the newest backup of each scheduled chain
 * @param standbys what each volume of a standby holds
 */
public record BackupAges(
        int volumesWithoutBackups,
        List<BackupAge> backups,
        List<BackupAge> standbys,
        int damagedBackups) {}
