package io.mirach.server.metadata.backup;

import io.mirach.model.RetentionGrace;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.Region;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Chains begin, join and leave schedules, and end. */
final class ScheduleChanges {
    private ScheduleChanges() {}

    static long reschedule(
            Edit edit,
            BackupChange.SetSchedule order,
            Optional<Long> graceMs,
            Replacing replacing) {
        Backups before = edit.backups();
        long id = set(edit, order);
        Schedule next = Objects.requireNonNull(edit.backups().schedules().get(id));
        List<RuleChange.Old> old =
                next.chains().stream()
                        .flatMap(chain -> before.scheduleOf(chain).stream())
                        .map(schedule -> Retention.before(before, schedule))
                        .toList();
        Optional<RetentionGrace> grace =
                replacing.grace(
                        old, Retention.periodsOf(next.rules()), RuleChange.Cause.SCHEDULE, graceMs);
        edit.set(edit.backups().with(next.governed(List.of(), grace)));
        return id;
    }

    static long set(Edit edit, BackupChange.SetSchedule order) {
        requireFit(edit.backups().store(order.store()), order.rules());
        List<UUID> chains = new ArrayList<>();
        for (VolumeId id : order.volumes()) {
            Volume volume = edit.volume(id);
            Holds.requireOpen(edit.backups(), volume);
            Optional<Chain> present =
                    edit.backups().chainsOf(id).stream()
                            .filter(
                                    chain ->
                                            chain.phase() == Chain.Phase.SCHEDULED
                                                    && chain.store().equals(order.store()))
                            .findFirst();
            if (present.isPresent() && !order.newChain()) {
                chains.add(present.get().id());
            } else {
                present.ifPresent(chain -> end(edit, chain.id()));
                chains.add(
                        begin(
                                edit,
                                order.store(),
                                volume,
                                terms(edit, volume, order.atMs()),
                                order.seed()));
            }
        }
        Optional<Schedule> same =
                edit.backups()
                        .scheduleOf(chains.get(0))
                        .filter(known -> Set.copyOf(known.chains()).equals(Set.copyOf(chains)));
        if (same.isPresent()) {
            edit.set(edit.backups().with(same.get().with(same.get().chains(), order.rules())));
            return same.get().id();
        }
        chains.forEach(chain -> leave(edit, chain));
        return add(edit, order.store(), chains, order.rules());
    }

    static void requireFit(BackupStore store, List<BackupRule> rules) {
        String again = ", then repeat 'mirach backup-store add'";
        if (!store.writable()) {
            throw Edit.conflict(
                    "the workers cannot write to backup store " + store.name(),
                    "give them the right" + again);
        }
        if (!store.locks() && rules.stream().anyMatch(BackupRule::lock)) {
            throw Edit.conflict(
                    "backup store " + store.name() + " does not enforce locks",
                    "use an S3 bucket with object lock" + again);
        }
    }

    static long add(Edit edit, String store, List<UUID> chains, List<BackupRule> rules) {
        long id = edit.drawId();
        edit.set(
                edit.backups()
                        .with(
                                new Schedule(
                                        id,
                                        store,
                                        List.copyOf(chains),
                                        rules,
                                        false,
                                        false,
                                        Optional.empty(),
                                        List.of(),
                                        Optional.empty())));
        return id;
    }

    /** Of a chain that begins now. */
    static ChainTerms terms(Edit edit, Volume volume, long atMs) {
        WrappingKey key =
                edit.backups()
                        .keyFor(volume)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.NO_SUCH_KEY,
                                                        "neither volume "
                                                                + volume.name()
                                                                + " nor its project has a checked key")
                                                .withRemedy(
                                                        "mirach key create --project "
                                                                + volume.project()
                                                                + ", then 'mirach key check' with the copy that is kept elsewhere"));
        return new ChainTerms(
                atMs,
                Region.bytesFor(volume.sizeBytes()),
                key.name(),
                key.volume().isPresent(),
                Optional.empty());
    }

    static UUID begin(Edit edit, String store, Volume volume, ChainTerms terms, UUID seed) {
        UUID id =
                UUID.nameUUIDFromBytes(
                        (seed + "/" + edit.drawId()).getBytes(StandardCharsets.UTF_8));
        edit.set(edit.backups().with(Chain.begun(id, store, volume, terms)));
        return id;
    }

    /** Puts a new chain in the place of one of a schedule that has no backup under way. */
    static void replace(Edit edit, Chain old, ChainTerms terms, UUID seed) {
        UUID next = begin(edit, old.store(), edit.volume(old.volume()), terms, seed);
        Schedule schedule = edit.backups().scheduleOf(old.id()).orElseThrow();
        edit.set(
                edit.backups()
                        .with(
                                schedule.with(
                                        schedule.chains().stream()
                                                .map(id -> id.equals(old.id()) ? next : id)
                                                .toList(),
                                        schedule.rules())));
    }

    private static void leave(Edit edit, UUID chain) {
        edit.backups().scheduleOf(chain).ifPresent(schedule -> RunChanges.abandon(edit, schedule));
        edit.backups()
                .scheduleOf(chain)
                .ifPresent(
                        schedule ->
                                edit.set(
                                        edit.backups()
                                                .with(
                                                        schedule.with(
                                                                schedule.chains().stream()
                                                                        .filter(
                                                                                other ->
                                                                                        !other
                                                                                                .equals(
                                                                                                        chain))
                                                                        .toList(),
                                                                schedule.rules()))));
    }

    static void end(Edit edit, UUID id) {
        if (edit.backups().chain(id).phase() != Chain.Phase.SCHEDULED) {
            return;
        }
        Reversion.beforeEnd(edit, id);
        leave(edit, id);
        edit.change(
                id,
                chain -> {
                    chain.phase = Chain.Phase.ENDED;
                    chain.base = Optional.empty();
                    chain.split = Optional.empty();
                    chain.rewrite.clear();
                    if (chain.kept.isEmpty()) {
                        chain.remove();
                    }
                });
    }

    static void unschedule(Edit edit, UUID chain) {
        PolicyChanges.requireNotCovered(edit, chain);
        if (edit.backups().scheduleOf(chain).filter(Schedule::demoted).isPresent()) {
            Holds.requireOpen(edit.backups(), edit.volume(edit.backups().chain(chain).volume()));
        }
        EndedSchedules.waive(edit, edit.backups().chain(chain));
        end(edit, chain);
    }

    /** Returns the chain's last number. */
    static long wish(Edit edit, UUID id) {
        Chain chain = edit.backups().chain(id);
        Schedule schedule =
                edit.backups()
                        .scheduleOf(id)
                        .orElseThrow(
                                () ->
                                        Edit.conflict(
                                                "this chain of " + chain.name() + " has ended",
                                                "mirach backup schedule"));
        if (chain.kept().stream().filter(Chain.Kept::ordered).count() >= BackupRule.MAX_BACKUPS) {
            throw Edit.conflict(
                    "a chain has at most "
                            + BackupRule.MAX_BACKUPS
                            + " backups that were requested by hand",
                    "mirach backup rm");
        }
        edit.set(edit.backups().with(schedule.wishing(true)));
        return chain.lastNumber();
    }

    static void demote(Edit edit, VolumeId id, boolean demoted) {
        String name = edit.volume(id).name();
        List<Schedule> schedules = edit.backups().schedulesOf(id);
        if (schedules.isEmpty()) {
            throw Edit.conflict(
                    "volume " + name + " has no schedule of backups", "mirach backup ls");
        }
        for (Schedule schedule : schedules) {
            if (schedule.demoted() != demoted) {
                edit.backups()
                        .chainsOf(schedule)
                        .forEach(chain -> edit.requireUnused(chain.volume()));
                Schedule next = schedule.demoting(demoted);
                edit.set(edit.backups().with(next));
                if (!demoted) {
                    // It would claim to be the last.
                    RunChanges.abandon(edit, next);
                }
            }
        }
    }
}
