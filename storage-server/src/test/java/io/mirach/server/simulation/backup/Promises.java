package io.mirach.server.simulation.backup;

import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.CommandParts;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Schedule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongUnaryOperator;

/**
 * Until when the manual promises each backup. It keeps dates for each backup by the true time, and
 * takes from the cluster only which rules a chain has, and what people asked for.
 */
final class Promises implements Site.Watcher {
    private static final long GRACE_MS = Duration.ofHours(24).toMillis();

    /** What replaced rules still promise: their own date, but no more than their grace period. */
    private record Replaced(long dateMs, long graceEndMs) {}

    private static final class Promise {
        final Taken backup;
        final boolean manual;
        final List<Replaced> replaced = new ArrayList<>();

        Promise(Taken backup, boolean manual) {
            this.backup = backup;
            this.manual = manual;
        }
    }

    private final Map<UUID, List<Promise>> byChain = new HashMap<>();

    void begun(Site site, Taken backup) {
        boolean manual =
                site.backups()
                        .scheduleOf(backup.id.chain())
                        .flatMap(Schedule::run)
                        .filter(Schedule.Run::wished)
                        .isPresent();
        of(backup.id.chain()).add(new Promise(backup, manual));
    }

    private List<Promise> of(UUID chain) {
        return byChain.computeIfAbsent(chain, any -> new ArrayList<>());
    }

    /** Only a later backup lets others go, and only if its date has really come. */
    void published(Site site, Taken newest) {
        long nowMs = Scheduler.wallTimeMs();
        Optional<Schedule> schedule = site.backups().scheduleOf(newest.id.chain());
        for (Promise each : of(newest.id.chain())) {
            if (each.backup.id.number() < newest.id.number()
                    && schedule.stream()
                            .allMatch(
                                    present ->
                                            dateMs(each, present.rules())
                                                    <= Math.min(newest.atMs, nowMs))
                    && each.replaced.stream()
                            .allMatch(old -> Math.min(old.dateMs, old.graceEndMs) <= nowMs)) {
                each.backup.mayExpire = true;
            }
        }
    }

    private long dateMs(Promise promise, List<BackupRule> rules) {
        BackupRule mostFrequent =
                rules.stream().min(Comparator.comparingLong(BackupRule::everyMs)).orElseThrow();
        return rules.stream()
                .filter(
                        rule ->
                                (promise.manual && rule.equals(mostFrequent))
                                        || isFirst(promise.backup, rule.everyMs()))
                .mapToLong(rule -> promise.backup.atMs + rule.keepMs())
                .max()
                .orElse(0);
    }

    private boolean isFirst(Taken backup, long everyMs) {
        return of(backup.id.chain()).stream()
                .map(each -> each.backup)
                .noneMatch(
                        other ->
                                other.id.number() < backup.id.number()
                                        && other.acknowledgedAtMs < Long.MAX_VALUE
                                        && other.atMs / everyMs == backup.atMs / everyMs);
    }

    @Override
    public void applied(MetaCommand command, Backups before, Backups after) {
        if (!(command instanceof BackupCommand logged)
                || logged.change() instanceof BackupChange.Reported) {
            return;
        }
        long nowMs = Scheduler.wallTimeMs();
        var schedules = CommandParts.of(command, BackupChange.Reschedule.class);
        var policies = CommandParts.of(command, BackupChange.SetPolicy.class);
        for (Schedule old : before.schedules().values()) {
            for (UUID chain : old.chains()) {
                Schedule next = after.scheduleOf(chain).orElse(old);
                // Tags, and policies that come or go, take nothing from existing backups.
                long graceEndMs = Long.MAX_VALUE;
                for (BackupChange.Reschedule order : schedules) {
                    if (order.schedule().volumes().contains(before.chain(chain).volume())) {
                        graceEndMs = nowMs + order.graceMs().orElse(GRACE_MS);
                        order.graceMs().ifPresent(ms -> moveEnds(chain, end -> nowMs + ms));
                    }
                }
                for (BackupChange.SetPolicy order : policies) {
                    String name = order.policy().name();
                    Optional<Long> graceMs = order.graceMs();
                    // A volume that was just retagged joins the policy before that changes.
                    if (next.policies().contains(name)) {
                        graceEndMs = nowMs + graceMs.orElse(GRACE_MS);
                        if (graceMs.equals(Optional.of(0L))) {
                            moveEnds(chain, end -> nowMs);
                        } else if (old.policies().contains(name)) {
                            graceMs.ifPresent(
                                    ms -> moveEnds(chain, end -> Math.max(end, nowMs + ms)));
                        }
                    }
                }
                if (!next.rules().equals(old.rules())) {
                    for (Promise each : of(chain)) {
                        each.replaced.add(new Replaced(dateMs(each, old.rules()), graceEndMs));
                    }
                }
            }
        }
    }

    /** Of the grace periods that still run. */
    private void moveEnds(UUID chain, LongUnaryOperator move) {
        for (Promise each : of(chain)) {
            each.replaced.removeIf(old -> old.graceEndMs <= Scheduler.wallTimeMs());
            each.replaced.replaceAll(
                    old -> new Replaced(old.dateMs, move.applyAsLong(old.graceEndMs)));
        }
    }

    /** Whoever reverts a cluster gives up its later changes of rules. */
    @Override
    public void reverted(Backups before) {
        before.chains().keySet().forEach(id -> of(id).forEach(each -> each.replaced.clear()));
    }
}
