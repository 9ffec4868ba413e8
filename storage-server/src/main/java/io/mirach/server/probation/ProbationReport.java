package io.mirach.server.probation;

import java.util.List;
import java.util.UUID;

/**
 * A node's part of its heartbeat.
 *
 * @param ageMs since the node began to serve
 * @param own the findings that count against its data dirs
 * @param verdicts what it holds against the data dirs that it probes
 */
public record ProbationReport(
        long ageMs, List<Finding> own, List<Finding> verdicts, List<Reads> reads) {

    /**
     * How a data dir's disk reads.
     *
     * @param ms that an uncached read usually takes
     * @param pendingMs for which some read has been under way
     * @param bytesPerSecond that clients read from the data dir and write through it
     * @param catchesUp whether its node has just started, or is backfilled since
     */
    public record Reads(
            UUID dataDir, long ms, long pendingMs, long bytesPerSecond, boolean catchesUp) {
        /** A quicker disk is not slow, whatever the others do. */
        public static final long SLOW_MS = 20;

        /** A shorter wait may be a queue. */
        public static final long HUNG_MS = 1_000;
    }

    /** Whether the meta leader should hear it at once. */
    public boolean hasNews() {
        return !own.isEmpty()
                || !verdicts.isEmpty()
                || reads.stream()
                        .anyMatch(
                                each ->
                                        each.ms() >= Reads.SLOW_MS
                                                || each.pendingMs() >= Reads.HUNG_MS);
    }
}
