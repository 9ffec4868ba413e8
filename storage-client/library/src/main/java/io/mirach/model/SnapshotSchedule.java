package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;

/**
 * When snapshots of a volume are taken, and how long each is kept. Days, hours and so on are those
 * of the wall clock in UTC: with one per day, a day's first snapshot is the one that is kept.
 *
 * @param rules at least one; a snapshot is there for every rule that it serves
 * @param grace set by the cluster, and ignored in requests
 */
public record SnapshotSchedule(
        List<Rule> rules,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RetentionGrace> grace) {
    /** So that a volume has room for others beside those of its schedule. */
    public static final int MAX_SNAPSHOTS = 480;

    public static final long MIN_EVERY_MS = 5_000;
    // The times of two leaders differ by less.
    private static final long SKEW_MS = 10_000;
    private static final long MAX_KEEP_MS = 3660L * 24 * 3600 * 1000;
    private static final DateTimeFormatter NAME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd't'HH.mm.ss'z'").withZone(ZoneOffset.UTC);

    /**
     * One snapshot of each period, kept for a while.
     *
     * @param everyMs a period's length
     * @param keepMs at least one period
     */
    public record Rule(long everyMs, long keepMs) {
        public Rule {
            if (everyMs < MIN_EVERY_MS || keepMs < everyMs || keepMs > MAX_KEEP_MS) {
                throw new IllegalArgumentException(
                        "a schedule takes a snapshot every 5 s at most, and keeps it for one period"
                                + " to ten years");
            }
        }

        /** The period that a moment falls into. */
        public long periodOf(long atMs) {
            return Math.floorDiv(atMs, everyMs);
        }

        /**
         * After one that was taken then. An earlier period begins too, if the time was set back.
         */
        public boolean beginsPeriod(long lastMs, long atMs) {
            return periodOf(atMs) != periodOf(lastMs) && (atMs > lastMs || lastMs - atMs > SKEW_MS);
        }

        /** How many snapshots are there for this at a time. */
        long count() {
            return keepMs / everyMs + 1;
        }
    }

    public SnapshotSchedule {
        rules = List.copyOf(rules);
        if (rules.isEmpty()) {
            throw new IllegalArgumentException("a schedule has at least one rule");
        }
        long count = rules.stream().mapToLong(Rule::count).sum();
        if (count > MAX_SNAPSHOTS) {
            throw new IllegalArgumentException(
                    "this would keep "
                            + count
                            + " snapshots; a schedule has at most "
                            + MAX_SNAPSHOTS);
        }
    }

    public SnapshotSchedule with(Optional<RetentionGrace> next) {
        return new SnapshotSchedule(rules, next);
    }

    /** Without the grace periods that are over, or retain no more than its rules. */
    public SnapshotSchedule at(long nowMs) {
        return with(
                RetentionGrace.of(
                        RetentionGrace.previousOf(grace).filter(old -> !old.coveredBy(rules)),
                        nowMs,
                        Optional.empty()));
    }

    /** What a snapshot of that moment is called: {@code 2026-05-01t12.30.00z}. */
    public static String nameAt(long atMs) {
        return NAME.format(Instant.ofEpochMilli(atMs));
    }
}
