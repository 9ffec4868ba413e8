package io.mirach.server.metadata.backup;

import io.mirach.model.backup.BackupRule;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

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
    static Set<Long> wantedMs(List<Chain> chains, List<BackupRule> rules, long newestMs) {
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
}
