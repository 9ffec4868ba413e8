package io.mirach.admin.backup;

import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;

/**
 * A backup that can be restored.
 *
 * @param dataBytes of the volume's blocks that are not zero
 * @param addedBytes what it added to the store
 * @param lockedUntilMs since 1970; 0 if it was never locked
 * @param verifiedAtMs when it was last read whole; 0 for never
 * @param damaged whether it was found that it cannot be restored
 */
public record BackupView(
        long number,
        long takenAtMs,
        long sizeBytes,
        long dataBytes,
        long addedBytes,
        long lockedUntilMs,
        long verifiedAtMs,
        boolean damaged) {
    public static BackupView of(Manifest manifest) {
        Backup backup = manifest.backup();
        return new BackupView(
                backup.id().number(),
                backup.takenAtMs(),
                backup.volume().sizeBytes(),
                manifest.dataBytes(),
                manifest.addedBytes(),
                backup.lockedUntilMs(),
                0,
                false);
    }
}
