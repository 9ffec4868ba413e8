package io.mirach.server.cluster.observation;

import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * What is wrong with a data dir that serves.
 *
 * @param throttledTo the bytes per second that each of its groups may write; 0 if writes wait;
 *     empty unless it holds writes back
 * @param failingJobs some of the background jobs that keep failing
 */
public record DirTrouble(OptionalLong throttledTo, List<FailingJob> failingJobs) {
    public DirTrouble {
        Objects.requireNonNull(throttledTo, "throttledTo");
        failingJobs = List.copyOf(failingJobs);
    }

    /** A job, its last error, and for how long it has not succeeded. */
    public record FailingJob(String name, String error, long forMs) {}
}
