package io.mirach.model;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Replaced retention rules that still protect existing backups or snapshots, so that a change of
 * retention can be undone.
 *
 * @param previous the oldest first; at least one
 */
public record RetentionGrace(List<Previous> previous) {
    private static final long DEFAULT_MS = 24 * 3600 * 1000;
    private static final long MAX_MS = 366 * DEFAULT_MS;
    private static final int MAX_PREVIOUS = 16;

    /**
     * The rules that one change replaced.
     *
     * @param rules none if everything is retained
     * @param changedAtMs what is taken later is not protected
     * @param untilMs the end of the grace period
     */
    public record Previous(List<SnapshotSchedule.Rule> rules, long changedAtMs, long untilMs) {
        public Previous {
            rules = List.copyOf(rules);
        }

        public static Previous replaced(List<SnapshotSchedule.Rule> rules, long atMs) {
            return new Previous(rules, atMs, atMs + DEFAULT_MS);
        }

        /** Whether those rules retain the first of each period at least as long. */
        public boolean coveredBy(List<SnapshotSchedule.Rule> next) {
            return !rules.isEmpty() && rules.stream().allMatch(old -> covers(next, old));
        }

        private static boolean covers(List<SnapshotSchedule.Rule> next, SnapshotSchedule.Rule old) {
            return next.stream()
                    .anyMatch(
                            rule ->
                                    old.everyMs() % rule.everyMs() == 0
                                            && rule.keepMs() >= old.keepMs());
        }

        private Previous merged(Previous other) {
            return new Previous(
                    rules.equals(other.rules) ? rules : List.of(),
                    Math.max(changedAtMs, other.changedAtMs),
                    Math.max(untilMs, other.untilMs));
        }
    }

    public RetentionGrace {
        previous = List.copyOf(previous);
    }

    /** Fails with IllegalArgumentException unless it is absent, or a grace period's length. */
    public static Optional<Long> check(Optional<Long> graceMs) {
        Optional<Long> given = Objects.requireNonNullElse(graceMs, Optional.empty());
        if (given.filter(ms -> ms < 0 || ms > MAX_MS).isPresent()) {
            throw new IllegalArgumentException("a grace period lasts from 0 s to 366 days");
        }
        return given;
    }

    /**
     * Of those that still apply; empty if none does.
     *
     * @param graceMs if given, they all end that long from now
     */
    public static Optional<RetentionGrace> of(
            Stream<Previous> all, long nowMs, Optional<Long> graceMs) {
        Map<List<SnapshotSchedule.Rule>, Previous> byRules = new LinkedHashMap<>();
        for (Previous each : all.toList()) {
            long untilMs = graceMs.map(ms -> nowMs + ms).orElse(each.untilMs);
            if (Math.min(untilMs, each.untilMs) > nowMs) {
                byRules.merge(
                        each.rules,
                        new Previous(each.rules, each.changedAtMs, untilMs),
                        Previous::merged);
            }
        }
        List<Previous> left = List.copyOf(byRules.values());
        if (left.size() > MAX_PREVIOUS) {
            // This bounds the record, and errs on the side of retaining more.
            left = left.stream().reduce(Previous::merged).stream().toList();
        }
        return left.isEmpty() ? Optional.empty() : Optional.of(new RetentionGrace(left));
    }

    public static Stream<Previous> previousOf(Optional<RetentionGrace> grace) {
        return grace.stream().flatMap(each -> each.previous.stream());
    }

    /** What is left of it at that time. */
    public Optional<RetentionGrace> at(long nowMs) {
        return of(previous.stream(), nowMs, Optional.empty());
    }

    public long firstEndMs() {
        return previous.stream().mapToLong(Previous::untilMs).min().orElseThrow();
    }
}
