package io.mirach.admin.backup.work;

import io.mirach.admin.backup.JobProgress;
import io.mirach.model.Printable;
import java.util.List;
import java.util.Objects;

/** A backup worker says what it does, and asks for more. */
public record WorkRequest(String worker, List<Running> running) {
    /** A job that has not ended. */
    public record Running(JobId id, JobProgress progress) {
        public Running {
            Objects.requireNonNull(id, "id");
            Objects.requireNonNull(progress, "progress");
        }
    }

    public WorkRequest {
        Printable.check("a worker's name", worker, 255);
        running = List.copyOf(running);
    }
}
