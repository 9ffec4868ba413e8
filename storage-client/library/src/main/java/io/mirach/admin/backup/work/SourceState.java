package io.mirach.admin.backup.work;

import io.mirach.model.backup.BackupId;
import java.util.List;

/**
 * What the store showed of a standby's source.
 *
 * @param newest the newest complete set, in the order of the job's targets
 * @param incomplete whether the store has only part of a newer set
 * @param doubts why the source may have other data, even if these backups are final
 */
public record SourceState(List<BackupId> newest, boolean incomplete, List<String> doubts) {}
