package io.mirach.server.metadata.backup;

import io.mirach.model.RetentionGrace;
import io.mirach.model.RetentionGrace.Previous;
import io.mirach.model.SnapshotSchedule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What existing backups or snapshots keep when their retention rules change. Replaced rules stay
 * until their end has passed, or a person moves it. That holds also while the present rules retain
 * more, since those can be replaced in turn. Pure.
 *
 * @param passedMs what has passed whichever clocks are right; only this ends a grace period
 * @param latestMs how late it may be; a grace period counts from here
 */
public record RuleChange(long passedMs, long latestMs) implements Replacing {
    public enum Cause {
        /** A person sets a schedule. A given grace period replaces the earlier ones. */
        SCHEDULE,
        /** A person changes a policy. A given grace period only extends them, unless it is 0. */
        POLICY,
        /** Other policies match. Tenants can cause that, so nothing is cut short. */
        COVERAGE
    }

    /**
     * A schedule before the change.
     *
     * @param rules none if everything is retained
     * @param newestMs the latest date of what it has taken, which a wrong clock may have given
     */
    public record Old(
            List<SnapshotSchedule.Rule> rules, Optional<RetentionGrace> grace, long newestMs) {}

    @Override
    public Optional<RetentionGrace> grace(
            List<Old> before,
            List<SnapshotSchedule.Rule> next,
            Cause cause,
            Optional<Long> graceMs) {
        if (graceMs.equals(Optional.of(0L))) {
            return Optional.empty();
        }
        Stream<Previous> earlier =
                before.stream()
                        .flatMap(old -> RetentionGrace.previousOf(old.grace()))
                        .filter(each -> each.untilMs() > passedMs)
                        .map(each -> graceMs.map(ms -> moved(each, cause, ms)).orElse(each));
        Stream<Previous> replaced =
                before.stream()
                        .filter(old -> !old.rules().equals(next))
                        .map(old -> replaced(old, cause, graceMs));
        return RetentionGrace.of(
                needed(Stream.concat(earlier, replaced)), passedMs, Optional.empty());
    }

    /** Too many would be merged into one that retains everything, perhaps for years. */
    private static Stream<Previous> needed(Stream<Previous> all) {
        List<Previous> needed = new ArrayList<>();
        for (Previous each : all.toList()) {
            if (needed.stream().noneMatch(other -> includes(other, each))) {
                needed.removeIf(other -> includes(each, other));
                needed.add(each);
            }
        }
        return needed.stream();
    }

    private static boolean includes(Previous more, Previous less) {
        return more.changedAtMs() >= less.changedAtMs()
                && more.untilMs() >= less.untilMs()
                && Retention.covers(more.rules(), less);
    }

    private Previous moved(Previous earlier, Cause cause, long graceMs) {
        long leastMs = cause == Cause.SCHEDULE ? 0 : earlier.untilMs();
        return new Previous(
                earlier.rules(), earlier.changedAtMs(), Math.max(leastMs, latestMs + graceMs));
    }

    private Previous replaced(Old old, Cause cause, Optional<Long> graceMs) {
        long changedAtMs = Math.max(passedMs, old.newestMs());
        long untilMs =
                cause == Cause.COVERAGE
                        ? changedAtMs + Replacing.longestMs(old.rules())
                        : graceMs.map(ms -> latestMs + ms)
                                .orElse(Previous.replaced(old.rules(), latestMs).untilMs());
        return new Previous(old.rules(), changedAtMs, untilMs);
    }
}
