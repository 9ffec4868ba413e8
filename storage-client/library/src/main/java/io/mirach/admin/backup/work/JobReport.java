package io.mirach.admin.backup.work;

import io.mirach.model.Printable;
import io.mirach.model.backup.Problem;
import java.util.Objects;
import java.util.Optional;

/**
 * A step of a backup worker's job, or else its end.
 *
 * @param problem why it has failed
 * @param answer JSON, if the job was a question
 */
public record JobReport(
        String worker,
        JobId job,
        Optional<JobStep> step,
        Optional<Problem> problem,
        Optional<String> answer) {
    public JobReport {
        Printable.check("a worker's name", worker, 255);
        Objects.requireNonNull(job, "job");
    }
}
