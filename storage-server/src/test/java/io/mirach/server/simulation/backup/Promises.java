package io.mirach.server.simulation.backup;

import io.mirach.model.Volume;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.CommandParts;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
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

        /** After a deletion, by the policies from before a retagging. */
        long keepDeletedMs;

        Promise(Taken backup, boolean manual) {
            this.backup = backup;
            this.manual = manual;
        }
    }

    /**
     * A volume that was deleted under policies that all expire such backups.
     *
     * @param metaGroup of its cluster, until that is recovered
     * @param known the backups that its cluster knew then
     * @param goneAtMs when it left the trash
     */
    private record Deleted(
            Disk disk,
            UUID metaGroup,
            Schedule schedule,
            List<Promise> known,
            long keepMs,
            long goneAtMs) {
        Deleted with(long nextKeepMs, long nextGoneAtMs) {
            return new Deleted(disk, metaGroup, schedule, known, nextKeepMs, nextGoneAtMs);
        }
    }

    private final Map<UUID, List<Promise>> byChain = new HashMap<>();
    private final List<Deleted> deleted = new ArrayList<>();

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
                    && isPastReplaced(each, nowMs)) {
                each.backup.mayExpire = true;
            }
        }
    }

    private static boolean isPastReplaced(Promise promise, long nowMs) {
        return promise.replaced.stream()
                .allMatch(old -> Math.min(old.dateMs, old.graceEndMs) <= nowMs);
    }

    /** The backups of deleted volumes go by the time alone. */
    void ageDeleted() {
        long nowMs = Scheduler.wallTimeMs();
        for (Deleted volume : deleted) {
            for (Promise each : volume.known) {
                each.backup.mayExpire |=
                        volume.goneAtMs <= nowMs - Math.max(volume.keepMs, each.keepDeletedMs)
                                && dateMs(each, volume.schedule.rules()) <= nowMs
                                && isPastReplaced(each, nowMs);
            }
        }
    }

    /** Long.MAX_VALUE for ever. */
    private static long keepDeletedMs(Backups backups, Schedule schedule) {
        return schedule.policies().stream()
                .mapToLong(
                        name ->
                                Optional.ofNullable(backups.policies().get(name))
                                        .flatMap(BackupPolicy::keepDeletedMs)
                                        .orElse(Long.MAX_VALUE))
                .max()
                .orElse(Long.MAX_VALUE);
    }

    private void noteDeletion(Backups before, Schedule schedule, Chain chain) {
        List<Promise> known =
                of(chain.id()).stream()
                        .filter(
                                each ->
                                        chain.kept().stream()
                                                .anyMatch(
                                                        kept ->
                                                                kept.number()
                                                                                == each.backup.id
                                                                                        .number()
                                                                        && kept.takenAtMs()
                                                                                == each.backup
                                                                                        .atMs))
                        .toList();
        if (known.isEmpty() || schedule.demoted() || chain.split().isPresent()) {
            return;
        }
        // A chain also ends while its volume exists. Then changed() withdraws this at once.
        Disk disk = known.get(0).backup.disk;
        deleted.add(
                new Deleted(
                        disk,
                        disk.site.image().metaGroupId(),
                        schedule,
                        known,
                        keepDeletedMs(before, schedule),
                        Long.MAX_VALUE));
    }

    /** A return from the trash, a recovery or a policy that opts out keeps the backups for ever. */
    @Override
    public void changed(Site site) {
        ageDeleted();
        List<Deleted> own = deletedAt(site);
        deleted.removeAll(own);
        for (Deleted old : own) {
            Optional<Volume> volume =
                    site.image()
                            .volumes()
                            .find(old.disk.id)
                            .filter(found -> found.state() != Volume.State.DELETING);
            long keepMs = Math.max(old.keepMs, keepDeletedMs(site.backups(), old.schedule));
            if (volume.filter(Volume::exists).isEmpty()
                    && old.metaGroup.equals(site.image().metaGroupId())
                    && keepMs < Long.MAX_VALUE) {
                deleted.add(
                        old.with(
                                keepMs,
                                volume.isPresent()
                                        ? Long.MAX_VALUE
                                        : Math.min(old.goneAtMs, Scheduler.wallTimeMs())));
            }
        }
    }

    private List<Deleted> deletedAt(Site site) {
        return deleted.stream().filter(each -> each.disk.site.equals(site)).toList();
    }

    @Override
    public Runnable saved(Site site) {
        List<Deleted> then = deletedAt(site);
        return () -> {
            ageDeleted();
            deleted.removeAll(deletedAt(site));
            deleted.addAll(then);
        };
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
        for (Schedule old : before.schedules().values()) {
            before.chainsOf(old).stream()
                    .filter(chain -> after.scheduleOf(chain.id()).isEmpty())
                    .forEach(chain -> noteDeletion(before, old, chain));
        }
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
                long owedMs = keepDeletedMs(before, old);
                if (!next.policies().equals(old.policies())
                        && !CommandParts.of(command, BackupChange.ApplyPolicies.class).isEmpty()
                        && Math.min(owedMs, keepDeletedMs(after, next)) < Long.MAX_VALUE) {
                    of(chain)
                            .forEach(
                                    each ->
                                            each.keepDeletedMs =
                                                    Math.max(each.keepDeletedMs, owedMs));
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
        for (UUID chain : before.chains().keySet()) {
            for (Promise each : of(chain)) {
                each.replaced.clear();
                each.keepDeletedMs = 0;
            }
        }
    }
}
