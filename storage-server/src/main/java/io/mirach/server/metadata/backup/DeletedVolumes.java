package io.mirach.server.metadata.backup;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupPolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Expires the backups of deleted volumes, where policies ask for that. Only the entry that deletes
 * a volume marks its chain, since a volume that the map lacks may merely be forgotten. Pure.
 */
public final class DeletedVolumes {
    /** Chains in one log entry, which bounds the time that it takes. */
    private static final int MAX_PER_ENTRY = 100;

    private final Backups backups;
    private final ClusterImage image;
    private final long nowMs;
    private final Set<BackupId> restored;

    /**
     * @param nowMs a time on which the clocks agree
     */
    public DeletedVolumes(Backups backups, ClusterImage image, long nowMs) {
        this.backups = backups;
        this.image = image;
        this.nowMs = nowMs;
        this.restored = backups.beingRestored();
    }

    /** Before the volume's chains end. */
    static void mark(Edit edit, Volume volume) {
        Backups all = edit.backups();
        for (Chain chain : all.chainsOf(volume.id())) {
            // After a demotion or a split brain, the volume lives on at another site.
            all.scheduleOf(chain.id())
                    .filter(schedule -> !schedule.demoted() && chain.split().isEmpty())
                    .flatMap(schedule -> markOf(all, schedule, chain, volume))
                    .ifPresent(mark -> put(edit, chain, Optional.of(mark)));
        }
    }

    private static Optional<Chain.Deleted> markOf(
            Backups all, Schedule schedule, Chain chain, Volume volume) {
        // The schedule may not have followed the last change of tags yet.
        List<String> matching =
                all.policies().values().stream()
                        .filter(policy -> policy.store().equals(schedule.store()))
                        .filter(policy -> policy.matches(volume.lifecycle().labels()))
                        .map(BackupPolicy::name)
                        .toList();
        return withOwed(chain, keepMs(all, matching))
                .filter(any -> matching.equals(schedule.policies()))
                .map(
                        ms ->
                                new Chain.Deleted(
                                        matching,
                                        schedule.rules(),
                                        schedule.grace(),
                                        ms,
                                        Optional.empty()));
    }

    /**
     * Other policies are about to govern the schedule. Tenants can cause that, so nothing is cut
     * short.
     */
    static void beforeHandover(Edit edit, Schedule old, List<String> next) {
        Optional<Long> keepMs = keepMs(edit.backups(), old.policies());
        if (next.equals(old.policies())
                || (keepMs.isEmpty() && keepMs(edit.backups(), next).isEmpty())) {
            return;
        }
        for (Chain chain : edit.backups().chainsOf(old)) {
            if (chain.lastNumber() > 0) {
                Chain.Owed owed = new Chain.Owed(chain.lastNumber(), withOwed(chain, keepMs));
                edit.change(chain.id(), draft -> draft.owed = Optional.of(owed));
            }
        }
    }

    /** What is owed lapses with the backups that it was promised for. The last may be under way. */
    private static Optional<Long> withOwed(Chain chain, Optional<Long> keepMs) {
        return chain.owed()
                .filter(
                        owed ->
                                owed.number() == chain.lastNumber()
                                        || chain.kept().stream()
                                                .anyMatch(each -> each.number() <= owed.number()))
                .map(owed -> owed.keepMs().flatMap(ms -> keepMs.map(own -> Math.max(own, ms))))
                .orElse(keepMs);
    }

    /** The longest; empty unless all these policies exist and expire such backups. */
    private static Optional<Long> keepMs(Backups all, List<String> policies) {
        List<Long> times =
                policies.stream()
                        .flatMap(name -> Optional.ofNullable(all.policies().get(name)).stream())
                        .flatMap(policy -> policy.keepDeletedMs().stream())
                        .toList();
        return times.stream().max(Long::compare).filter(any -> times.size() == policies.size());
    }

    /** The volume is back from the trash. */
    static void unmark(Edit edit, VolumeId volume) {
        edit.backups().chainsOf(volume).stream()
                .filter(chain -> chain.deleted().isPresent())
                .forEach(chain -> put(edit, chain, Optional.empty()));
    }

    /** A change of policies can only keep these backups longer. */
    static void followPolicies(Edit edit) {
        Backups all = edit.backups();
        for (Chain chain : all.chains().values()) {
            Optional<Chain.Deleted> next =
                    chain.deleted()
                            .flatMap(old -> keepMs(all, old.policies()).map(old::keptAtLeast));
            if (!next.equals(chain.deleted())) {
                put(edit, chain, next);
            }
        }
    }

    private static void put(Edit edit, Chain chain, Optional<Chain.Deleted> mark) {
        edit.change(chain.id(), draft -> draft.deleted = mark);
    }

    /** The next chains that time has changed. */
    public List<UUID> due() {
        return backups.chains().values().stream()
                .filter(chain -> next(chain).isPresent())
                .limit(MAX_PER_ENTRY)
                .map(Chain::id)
                .toList();
    }

    static void expire(Edit edit, List<UUID> chains, long atMs) {
        DeletedVolumes now = new DeletedVolumes(edit.backups(), edit.image(), atMs);
        for (UUID id : chains) {
            Optional.ofNullable(edit.backups().chains().get(id))
                    .flatMap(now::next)
                    .ifPresent(next -> edit.set(edit.backups().with(next)));
        }
    }

    /** Empty if it stays as it is. */
    private Optional<Chain> next(Chain chain) {
        if (chain.expiry().isEmpty() || mayReturn(chain.volume())) {
            return Optional.empty();
        }
        Chain.Deleted mark = chain.expiry().get();
        long newestMs = chain.newest().orElseThrow().takenAtMs();
        if (mark.goneAtMs().isEmpty()) {
            // Clocks that are behind the newest backup would shorten the time.
            return Optional.of(
                            chain.edited(draft -> draft.deleted = Optional.of(mark.goneAt(nowMs))))
                    .filter(any -> nowMs >= newestMs);
        }
        if (nowMs < mark.expiresFromMs().orElseThrow()) {
            return Optional.empty();
        }
        Set<Long> wantedMs = Retention.wantedMs(List.of(chain), mark.rules(), mark.grace(), nowMs);
        wantedMs.addAll(Retention.inUseMs(List.of(chain), restored));
        if (wantedMs.isEmpty()) {
            return Optional.of(chain.edited(Chain.Draft::remove));
        }
        // The newest goes last. Otherwise a restore by name would silently give older data.
        wantedMs.add(newestMs);
        return Optional.of(
                        chain.edited(
                                draft ->
                                        draft.expire(each -> !wantedMs.contains(each.takenAtMs()))))
                .filter(next -> next.kept().size() < chain.kept().size());
    }

    private boolean mayReturn(VolumeId id) {
        return image.volumes()
                .find(id)
                .filter(volume -> volume.state() != Volume.State.DELETING)
                .isPresent();
    }
}
