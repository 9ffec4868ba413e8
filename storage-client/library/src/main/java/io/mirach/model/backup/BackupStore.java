package io.mirach.model.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * A bucket or directory for backups. Only workers reach it, with credentials of their own.
 *
 * @param address {@code s3://HOST[:PORT]/BUCKET[/PREFIX]}, the same with {@code s3+http://}, or an
 *     absolute path
 * @param id as in its {@code store.json}
 * @param writable whether a worker could write to it when it was added
 * @param locks whether it refused to delete a locked object then
 * @param writeProblem why it could not be written; only in the answer to adding it
 */
public record BackupStore(
        String name,
        String address,
        UUID id,
        boolean writable,
        boolean locks,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Problem> writeProblem) {
    public BackupStore {
        VolumeName.check(name);
        Objects.requireNonNull(address, "address");
        Objects.requireNonNull(id, "id");
    }

    /** As the cluster records it. */
    public BackupStore withoutProblem() {
        return new BackupStore(name, address, id, writable, locks, Optional.empty());
    }
}
