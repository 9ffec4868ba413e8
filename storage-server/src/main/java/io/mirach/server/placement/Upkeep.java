package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.RetentionGrace;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Trashed;
import io.mirach.model.Volume;
import io.mirach.model.backup.Backup;
import io.mirach.server.metadata.RecoveryHold;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** What time brings about by itself: volumes leave the trash, snapshots are taken and go. Pure. */
public final class Upkeep {
    private Upkeep() {}

    /**
     * @param nowMs the cluster's time
     * @param expires whether it is sure enough to delete by
     */
    static List<Step> due(
            ClusterImage image, Volume volume, long nowMs, boolean expires, RecoveryHold hold) {
        List<Step> steps = new ArrayList<>();
        if (volume.state() != Volume.State.AVAILABLE) {
            return steps;
        }
        if (volume.exists()) {
            volume.lifecycle()
                    .schedule()
                    .ifPresent(s -> follow(s, image, volume, nowMs, expires, steps));
            steps.removeIf(
                    step ->
                            step instanceof VolumeStep.DeleteScheduled due
                                    && hold.covers(volume, due.snapshot()));
        } else if (isOver(
                        volume.lifecycle().trashed().orElseThrow(),
                        nowMs,
                        expires && !hold.covers(volume))
                && !volume.keepsSnapshots()
                && image.clonesOf(volume.id()).findAny().isEmpty()) {
            steps.add(new VolumeStep.PurgeVolume(volume));
        }
        return steps;
    }

    private static boolean isOver(Trashed trashed, long nowMs, boolean expires) {
        return trashed.keepMs() == 0 || (expires && trashed.untilMs() <= nowMs);
    }

    /** The next moment at which time alone may make something due; empty if there is none. */
    static OptionalLong nextMs(Volume volume, long nowMs) {
        LongStream.Builder moments = LongStream.builder();
        volume.lifecycle().trashed().ifPresent(trashed -> moments.add(trashed.untilMs()));
        if (volume.exists() && volume.lifecycle().schedule().isPresent()) {
            SnapshotSchedule schedule = volume.lifecycle().schedule().get().at(nowMs);
            List<SnapshotSchedule.Rule> rules = new ArrayList<>(schedule.rules());
            for (var old : RetentionGrace.previousOf(schedule.grace()).toList()) {
                moments.add(old.untilMs());
                rules.addAll(old.rules());
            }
            for (SnapshotSchedule.Rule rule : rules) {
                moments.add((rule.periodOf(nowMs) + 1) * rule.everyMs());
                volume.snapshots()
                        .forEach(snapshot -> moments.add(snapshot.createdAtMs() + rule.keepMs()));
            }
            volume.snapshots()
                    .forEach(snapshot -> moments.add(snapshot.protection().lockedUntilMs()));
        }
        return moments.build().filter(moment -> moment > nowMs).min();
    }

    /** When the volume's schedule took the last of its snapshots. */
    public static OptionalLong lastTakenAtMs(Volume volume) {
        for (int i = volume.snapshots().size() - 1; i >= 0; i--) {
            Snapshot snapshot = volume.snapshots().get(i);
            if (snapshot.visible() && snapshot.scheduled()) {
                return OptionalLong.of(snapshot.createdAtMs());
            }
        }
        return OptionalLong.empty();
    }

    /** The snapshots that this schedule would delete now. */
    public static Stream<Snapshot> expired(
            SnapshotSchedule schedule, ClusterImage image, Volume volume, long nowMs) {
        List<Step> steps = new ArrayList<>();
        follow(schedule, image, volume, nowMs, true, steps);
        return steps.stream()
                .flatMap(
                        step ->
                                step instanceof VolumeStep.DeleteScheduled due
                                        ? Stream.of(due.snapshot())
                                        : Stream.empty());
    }

    private static void follow(
            SnapshotSchedule schedule,
            ClusterImage image,
            Volume volume,
            long nowMs,
            boolean expires,
            List<Step> steps) {
        SchedulePlan plan = SchedulePlan.of(schedule, scheduled(volume), nowMs, expires);
        Set<Long> cloned = new HashSet<>();
        Set<Long> twins = new HashSet<>();
        image.clonesOf(volume.id())
                .flatMap(clone -> clone.origin().stream())
                .forEach(
                        origin -> {
                            cloned.add(origin.source());
                            twins.add(origin.snapshot());
                        });
        // Also for the command: a lock may be set before that is applied.
        long passedMs = expires ? nowMs : 0;
        plan.delete().stream()
                .filter(snapshot -> snapshot.state() == Snapshot.State.READY)
                .filter(snapshot -> !snapshot.protection().holds(passedMs))
                .filter(snapshot -> !cloned.contains(snapshot.id()))
                .filter(
                        snapshot ->
                                !twins.contains(snapshot.id())
                                        || fitsTrash(image, volume, snapshot))
                .map(snapshot -> new VolumeStep.DeleteScheduled(volume, snapshot, passedMs))
                .forEach(steps::add);
        if (plan.take() && hasRoom(image, volume)) {
            steps.add(new VolumeStep.TakeScheduled(volume, nameOf(volume, nowMs), nowMs));
        }
    }

    /** A deleted twin stays for the clones of other snapshots, and counts as trash. */
    private static boolean fitsTrash(ClusterImage image, Volume volume, Snapshot twin) {
        String project = volume.project();
        return image.project(project)
                .quota()
                .maxTrashBytes()
                .map(
                        max ->
                                image.volumes().trashBytesOf(project)
                                                + comingTrashBytes(image, project)
                                                + twin.sizeBytes()
                                        <= max)
                .orElse(true);
    }

    /**
     * Cloned snapshots become trash when their backups release them. The map shows only their
     * names, so this may count too many, and the twin then stays longer.
     */
    private static long comingTrashBytes(ClusterImage image, String project) {
        return image.volumes().values().stream()
                .filter(clone -> clone.state() != Volume.State.DELETING)
                .flatMap(clone -> clone.origin().stream())
                .flatMap(
                        origin ->
                                image
                                        .volumes()
                                        .find(origin.volume())
                                        .filter(parent -> parent.project().equals(project))
                                        .flatMap(parent -> parent.snapshot(origin.snapshot()))
                                        .stream())
                .filter(each -> each.visible() && each.protection().equals(Protection.NONE))
                .filter(each -> each.name().startsWith(Backup.SNAPSHOT_PREFIX))
                .distinct()
                .mapToLong(Snapshot::sizeBytes)
                .sum();
    }

    /** Those that the volume's schedule has taken. */
    private static List<Snapshot> scheduled(Volume volume) {
        return volume.snapshots().stream()
                .filter(snapshot -> snapshot.visible() && snapshot.scheduled())
                .toList();
    }

    /** Whether a snapshot could be taken now. Each refusal would be one more entry of the log. */
    private static boolean hasRoom(ClusterImage image, Volume volume) {

        return volume.sealing().isEmpty()
                && !volume.isShrinking()
                && volume.snapshots().size() < Snapshot.MAX_PER_VOLUME
                && hasQuota(image, volume.project());
    }

    /** Whether a project may have another snapshot. */
    static boolean hasQuota(ClusterImage image, String project) {
        long max = image.project(project).quota().maxSnapshots();
        return max == Project.Quota.UNLIMITED || image.volumes().useOf(project).snapshots() < max;
    }

    private static String nameOf(Volume volume, long nowMs) {
        String time = SnapshotSchedule.nameAt(nowMs);
        String name = time;
        for (int more = 2; volume.snapshotNamed(name).isPresent(); more++) {
            name = time + "-" + more;
        }
        return name;
    }
}
