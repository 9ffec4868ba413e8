package io.mirach.server.metadata.backup;

import io.mirach.model.RetentionGrace;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** When backups are due, how long they are locked, and which ones expire. */
public final class Retention {
    private Retention() {}

    public static boolean isDue(Backups backups, Schedule schedule, long nowMs) {
        return schedule.run().isEmpty()
                && (schedule.wish()
                        || backups.chainsOf(schedule).stream()
                                .map(Chain::newest)
                                .anyMatch(
                                        newest ->
                                                newest.isEmpty()
                                                        || (schedule.demoted()
                                                                ? newest.get().damaged()
                                                                : schedule.rules().stream()
                                                                        .anyMatch(
                                                                                rule ->
                                                                                        rule.periods()
                                                                                                .beginsPeriod(
                                                                                                        newest.get()
                                                                                                                .takenAtMs(),
                                                                                                        nowMs)))));
    }

    /**
     * A rule locks a backup unless it has a sound and locked one of this period in every chain.
     *
     * @return 0 if none does
     */
    static long lockedUntilMs(List<Chain> chains, Schedule schedule, long atMs) {
        BackupRule shortest = BackupRule.shortest(schedule.rules());
        return schedule.rules().stream()
                .filter(BackupRule::lock)
                .filter(
                        rule ->
                                rule.equals(shortest)
                                        || !chains.stream()
                                                .allMatch(chain -> hasLocked(chain, rule, atMs)))
                .mapToLong(rule -> atMs + rule.keepMs())
                .max()
                .orElse(0);
    }

    private static boolean hasLocked(Chain chain, BackupRule rule, long atMs) {
        return chain.kept().stream()
                .anyMatch(
                        each ->
                                !each.damaged()
                                        && each.lockedUntilMs() >= each.takenAtMs() + rule.keepMs()
                                        && !rule.periods().beginsPeriod(each.takenAtMs(), atMs));
    }

    /**
     * The times of the backups that stay, in all chains alike. The first backup of a period stands
     * for it, and so does its first sound one.
     */
    public static Set<Long> wantedMs(List<Chain> chains, List<BackupRule> rules, long newestMs) {
        List<Chain.Kept> all = chains.stream().flatMap(chain -> chain.kept().stream()).toList();
        Set<Long> wanted = new HashSet<>();
        long shortestMs = BackupRule.shortest(rules).keepMs();
        all.stream()
                .filter(
                        each ->
                                each.takenAtMs() >= newestMs
                                        || each.lockedUntilMs() > newestMs
                                        || (each.ordered()
                                                && newestMs - each.takenAtMs() < shortestMs))
                .forEach(each -> wanted.add(each.takenAtMs()));
        for (Chain chain : chains) {
            for (BackupRule rule : rules) {
                Set<Long> periods = new HashSet<>();
                Set<Long> soundPeriods = new HashSet<>();
                for (Chain.Kept each : chain.kept()) {
                    long period = rule.periods().periodOf(each.takenAtMs());
                    boolean first = periods.add(period);
                    boolean firstSound = !each.damaged() && soundPeriods.add(period);
                    if ((first || firstSound) && newestMs - each.takenAtMs() < rule.keepMs()) {
                        wanted.add(each.takenAtMs());
                    }
                }
            }
        }
        return wanted;
    }

    /** The same, with what the schedule's grace period retains. */
    public static Set<Long> wantedMs(List<Chain> chains, Schedule schedule, long newestMs) {
        return wantedMs(chains, schedule.rules(), schedule.grace(), newestMs);
    }

    static Set<Long> wantedMs(
            List<Chain> chains,
            List<BackupRule> rules,
            Optional<RetentionGrace> grace,
            long newestMs) {
        Set<Long> wanted = wantedMs(chains, rules, newestMs);
        RetentionGrace.previousOf(grace)
                .filter(old -> old.untilMs() > newestMs)
                .flatMap(old -> retainedMs(chains, old, newestMs))
                .forEach(wanted::add);
        return wanted;
    }

    /** The times of the backups that are being restored or verified, which stay too. */
    static Set<Long> inUseMs(List<Chain> chains, Set<BackupId> restored) {
        Set<Long> used = new HashSet<>();
        for (Chain chain : chains) {
            for (Chain.Kept each : chain.kept()) {
                if (restored.contains(new BackupId(chain.id(), each.number()))
                        || chain.verifying().equals(Optional.of(each.number()))) {
                    used.add(each.takenAtMs());
                }
            }
        }
        return used;
    }

    private static Stream<Long> retainedMs(
            List<Chain> chains, RetentionGrace.Previous old, long newestMs) {
        Stream<Long> all =
                old.rules().isEmpty()
                        ? chains.stream()
                                .flatMap(chain -> chain.kept().stream())
                                .map(Chain.Kept::takenAtMs)
                        : wantedMs(chains, rulesOf(old.rules()), newestMs).stream();
        return all.filter(takenAtMs -> takenAtMs <= old.changedAtMs());
    }

    private static List<BackupRule> rulesOf(List<SnapshotSchedule.Rule> periods) {
        return periods.stream()
                .map(rule -> new BackupRule(rule.everyMs(), rule.keepMs(), false))
                .toList();
    }

    static List<SnapshotSchedule.Rule> periodsOf(List<BackupRule> rules) {
        return rules.stream().map(BackupRule::periods).toList();
    }

    /** A backup that is under way counts as taken. */
    static RuleChange.Old before(Backups backups, Schedule old) {
        long newestMs =
                LongStream.concat(
                                backups.chainsOf(old).stream()
                                        .flatMap(chain -> chain.kept().stream())
                                        .mapToLong(Chain.Kept::takenAtMs),
                                old.uploads().stream().mapToLong(each -> each.backup().takenAtMs()))
                        .max()
                        .orElse(0);
        return new RuleChange.Old(periodsOf(old.rules()), old.grace(), newestMs);
    }

    /** For people: the previous rules that retain more than the present ones. */
    public static Optional<RetentionGrace> graceInForce(Schedule schedule, long nowMs) {
        return RetentionGrace.of(
                RetentionGrace.previousOf(schedule.grace())
                        .filter(each -> !covers(periodsOf(schedule.rules()), each)),
                nowMs,
                Optional.empty());
    }

    /** Manual backups go by the shortest rule, so even an added rule can shorten retention. */
    static boolean covers(List<SnapshotSchedule.Rule> next, RetentionGrace.Previous old) {
        return old.coveredBy(next) && manualKeepMs(next) >= manualKeepMs(old.rules());
    }

    private static long manualKeepMs(List<SnapshotSchedule.Rule> rules) {
        return Collections.min(rules, Comparator.comparingLong(SnapshotSchedule.Rule::everyMs))
                .keepMs();
    }
}
