package io.mirach.server.metadata.backup;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Continues the schedules that have ended as a side effect: of a deletion, a failback, or the
 * replacement of a volume by its restored copy. The schedules of policies need none of this. Pure.
 */
public final class EndedSchedules {
    /** Lapses in one log entry, which bounds the time that it takes. */
    private static final int MAX_PER_ENTRY = 100;

    private final Backups backups;
    private final ClusterImage image;
    private final Coverage coverage;

    public EndedSchedules(Backups backups, ClusterImage image) {
        this.backups = backups;
        this.image = image;
        this.coverage = new Coverage(backups);
    }

    /** Before the chain ends. */
    static void note(Edit edit, Chain chain) {
        if (edit.level() >= ClusterLevel.SAFE_DEFAULTS) {
            ofSchedule(edit.backups(), chain.volume(), chain.store())
                    .ifPresent(lapse -> edit.set(edit.backups().with(lapse)));
        }
    }

    /**
     * A person wants no backups of the chain's volume in its store. A deleted one may be a namesake
     * of the one that was meant.
     */
    static void waive(Edit edit, Chain chain) {
        if (edit.image().volumes().find(chain.volume()).filter(Volume::exists).isEmpty()) {
            return;
        }
        edit.backups()
                .lapse(chain.volume(), chain.store())
                .ifPresent(lapse -> edit.set(edit.backups().without(lapse)));
        edit.backups().chainsOf(chain.volume()).stream()
                .filter(
                        each ->
                                each.store().equals(chain.store())
                                        && each.unmatchedAtMs().isPresent())
                .forEach(
                        each ->
                                edit.change(
                                        each.id(),
                                        draft -> draft.unmatchedAtMs = Optional.empty()));
    }

    private static Optional<Schedule> ownSchedule(Backups all, VolumeId volume, String store) {
        return all.schedulesOf(volume).stream()
                .filter(each -> each.store().equals(store) && each.policies().isEmpty())
                .findFirst();
    }

    /** Its group includes the volumes that have left the schedule earlier, and may return. */
    private static Optional<Lapse> ofSchedule(Backups all, VolumeId volume, String store) {
        return ownSchedule(all, volume, store)
                .map(
                        schedule ->
                                new Lapse(
                                        volume,
                                        store,
                                        schedule.rules(),
                                        Stream.concat(
                                                        all.chainsOf(schedule).stream()
                                                                .map(Chain::volume),
                                                        naming(all, volume, store)
                                                                .map(Lapse::volume))
                                                .filter(other -> !other.equals(volume))
                                                .distinct()
                                                .toList()));
    }

    private static Stream<Lapse> naming(Backups all, VolumeId volume, String store) {
        return all.lapses().values().stream()
                .filter(each -> each.store().equals(store) && each.together().contains(volume));
    }

    /**
     * A restored volume that has just taken a name of its source gets the source's schedules. No
     * other namesake does: its backups would hide those that a restore by name should find.
     */
    static void inherit(Edit edit, Volume volume) {
        if (edit.level() < ClusterLevel.SAFE_DEFAULTS) {
            return;
        }
        Backups all = edit.backups();
        all.followers().values().stream()
                .filter(each -> !each.standby() && each.volumes().contains(volume.id()))
                .map(restore -> restore.backups().get(0).id().chain())
                .flatMap(chain -> Stream.ofNullable(all.chains().get(chain)))
                .flatMap(source -> all.chainsOf(source.volume()).stream())
                .filter(chain -> chain.project().equals(volume.project()))
                .filter(chain -> Descriptions.mentions(chain, volume.name()))
                .findFirst()
                .ifPresent(
                        source ->
                                all.stores()
                                        .keySet()
                                        .forEach(
                                                store ->
                                                        handOn(
                                                                edit,
                                                                source.volume(),
                                                                volume.id(),
                                                                store)));
    }

    private static void handOn(Edit edit, VolumeId source, VolumeId heir, String store) {
        Backups all = edit.backups();
        Optional<Lapse> owed = ofSchedule(all, source, store).or(() -> all.lapse(source, store));
        if (owed.isEmpty()) {
            return;
        }
        edit.set(all.with(new Lapse(heir, store, owed.get().rules(), owed.get().together())));
        for (Lapse mate : naming(all, source, store).toList()) {
            List<VolumeId> together =
                    Stream.concat(mate.together().stream(), Stream.of(heir))
                            .filter(
                                    id ->
                                            edit.image().volumes().containsKey(id)
                                                    || all.lapse(id, store).isPresent())
                            .distinct()
                            .toList();
            edit.set(edit.backups().with(new Lapse(mate.volume(), store, mate.rules(), together)));
        }
    }

    /** Shredding ends a volume's backups on purpose. */
    static void forget(Edit edit, VolumeId volume) {
        edit.backups().lapses().values().stream()
                .filter(lapse -> lapse.volume().equals(volume))
                .forEach(lapse -> edit.set(edit.backups().without(lapse)));
    }

    /** A deleted volume's stays while there are backups to restore. */
    private boolean isObsolete(Lapse lapse) {
        return !backups.stores().containsKey(lapse.store())
                || ownSchedule(backups, lapse.volume(), lapse.store()).isPresent()
                || (!image.volumes().containsKey(lapse.volume())
                        && backups.chainsOf(lapse.volume()).isEmpty());
    }

    /** The volume, if it is in use without the schedule. */
    public Optional<Volume> waiting(Lapse lapse) {
        return image.volumes()
                .find(lapse.volume())
                .filter(Volume::exists)
                .filter(volume -> !isObsolete(lapse) && coverage.delay(volume).isEmpty());
    }

    /** What an administrator must fix before the waiting volume gets its schedule. */
    public Optional<Problem> obstacle(Lapse lapse) {
        return waiting(lapse)
                .flatMap(volume -> coverage.obstacle(volume, lapse.store(), lapse.rules()));
    }

    private boolean isDue(Lapse lapse) {
        return isObsolete(lapse) || (waiting(lapse).isPresent() && obstacle(lapse).isEmpty());
    }

    /** The keys of the next lapses that can end. */
    public List<String> due() {
        return backups.lapses().values().stream()
                .filter(this::isDue)
                .limit(MAX_PER_ENTRY)
                .map(Lapse::key)
                .toList();
    }

    static void end(Edit edit, BackupChange.EndLapses order) {
        for (String key : order.lapses()) {
            Lapse lapse = edit.backups().lapses().get(key);
            EndedSchedules now = new EndedSchedules(edit.backups(), edit.image());
            if (lapse == null || !now.isDue(lapse)) {
                continue;
            }
            // A group that cannot take it must not leave it without backups.
            if (now.isObsolete(lapse)
                    || edit.tries(() -> resume(edit, order, lapse, now.group(lapse)))
                    || edit.tries(() -> resume(edit, order, lapse, Optional.empty()))) {
                edit.set(edit.backups().without(lapse));
            }
        }
    }

    /** The schedule that its consistency group has now. */
    private Optional<Schedule> group(Lapse lapse) {
        return lapse.together().stream()
                .flatMap(mate -> ownSchedule(backups, mate, lapse.store()).stream())
                .filter(schedule -> schedule.chains().size() < Backup.MAX_PER_SET)
                .findFirst();
    }

    private static void resume(
            Edit edit, BackupChange.EndLapses order, Lapse lapse, Optional<Schedule> group) {
        List<VolumeId> volumes = new ArrayList<>();
        group.ifPresent(
                schedule ->
                        edit.backups()
                                .chainsOf(schedule)
                                .forEach(chain -> volumes.add(chain.volume())));
        volumes.add(lapse.volume());
        ScheduleChanges.reschedule(
                edit,
                new BackupChange.SetSchedule(
                        volumes,
                        lapse.store(),
                        group.map(Schedule::rules).orElse(lapse.rules()),
                        false,
                        order.atMs(),
                        order.seed()),
                Optional.empty(),
                // A policy may have begun a chain meanwhile, whose backups keep all their time.
                (before, next, cause, graceMs) ->
                        order.time().grace(before, next, RuleChange.Cause.COVERAGE, graceMs));
    }
}
