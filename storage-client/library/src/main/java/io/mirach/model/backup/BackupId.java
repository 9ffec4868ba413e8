package io.mirach.model.backup;

import java.util.Objects;
import java.util.UUID;

/**
 * Names a backup in its store.
 *
 * @param chain the backups of one volume in one store
 * @param number from 1; those of backups that were given up are left out
 */
public record BackupId(UUID chain, long number) {
    public BackupId {
        Objects.requireNonNull(chain, "chain");
    }
}
