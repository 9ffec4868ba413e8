package io.mirach.admin.backup.work;

import io.mirach.model.backup.BackupId;
import java.util.List;
import java.util.Optional;

/**
 * What the store showed of a standby's source.
 *
 * @param newest the newest complete set, in the order of the job's targets
 * @param takenAtMs of that set; read only for a promotion
 * @param incomplete whether the store has only part of a newer set
 * @param doubts why the source may have other data, even if these backups are final
 */
public record SourceState(
        List<BackupId> newest, Optional<Long> takenAtMs, boolean incomplete, List<String> doubts) {
    public static final SourceState UNEXAMINED =
            new SourceState(List.of(), Optional.empty(), false, List.of());
}
