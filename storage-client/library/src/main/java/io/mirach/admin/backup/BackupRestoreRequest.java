package io.mirach.admin.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Pool;
import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;

/**
 * Makes a new volume of a backup: the newest, unless another is asked for.
 *
 * @param source a chain's id, or the name that its volume had
 * @param atMs the newest backup that was taken until then
 * @param name of the new volume; else as in the backup
 * @param project of the new volume; else as in the backup
 * @param pool of the new volume; else as in the backup
 * @param unencrypted whether a backup of an encrypted volume may go into a project that is not
 *     encrypted
 * @param alone whether other volumes of its consistency group may have been restored to another
 *     instant
 */
public record BackupRestoreRequest(
        String store,
        String source,
        Optional<Long> atMs,
        Optional<Long> number,
        Optional<String> name,
        Optional<String> project,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean unencrypted,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) Boolean alone) {
    public BackupRestoreRequest {
        unencrypted = Objects.requireNonNullElse(unencrypted, false);
        alone = Objects.requireNonNullElse(alone, false);
        VolumeName.check(store);
        VolumeName.check(source);
        name.ifPresent(VolumeName::check);
        project.ifPresent(VolumeName::check);
        pool.ifPresent(named -> Pool.checkName("pool", named));
        if (atMs.isPresent() && number.isPresent()) {
            throw new IllegalArgumentException(
                    "name a backup by its time or by its number, not by both");
        }
    }

    /** Into the pool that the backup names. */
    public BackupRestoreRequest(
            String store,
            String source,
            Optional<Long> atMs,
            Optional<Long> number,
            Optional<String> name,
            Optional<String> project) {
        this(store, source, atMs, number, name, project, Optional.empty(), false, false);
    }
}
