package io.mirach.admin.backup;

import java.util.Objects;
import java.util.Optional;

/**
 * How far a worker has come.
 *
 * @param totalBytes 0 while that is not known
 */
public record JobProgress(String worker, long doneBytes, long totalBytes, Optional<Long> leftMs) {
    public JobProgress {
        Objects.requireNonNull(worker, "worker");
    }
}
