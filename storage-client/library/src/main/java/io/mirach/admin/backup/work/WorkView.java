package io.mirach.admin.backup.work;

import java.util.List;

/**
 * What a backup worker is to begin, and to give up.
 *
 * @param cancelled nothing that these jobs report would count
 */
public record WorkView(List<Given> jobs, List<JobId> cancelled) {
    /** A job to begin. */
    public record Given(JobId id, BackupJob job) {}
}
