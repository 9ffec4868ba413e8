package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What time brings about by itself: volumes leave the trash, snapshots are taken and go. Pure. */
public final class Upkeep {
    private Upkeep() {}

    /**
     * @param nowMs by the wall clock of the meta leader
     */
    public static List<Step> due(ClusterImage image, long nowMs) {
        List<Step> steps = new ArrayList<>();
        image.volumes().values().stream()
                .filter(volume -> volume.state() == Volume.State.AVAILABLE)
                .sorted(Comparator.comparing(Volume::id))
                .forEach(
                        volume -> {
                            if (volume.exists()) {
                                volume.lifecycle()
                                        .schedule()
                                        .ifPresent(s -> follow(s, image, volume, nowMs, steps));
                            } else if (volume.lifecycle().trashed().orElseThrow().untilMs() <= nowMs
                                    && image.clonesOf(volume.id()).findAny().isEmpty()) {
                                steps.add(new VolumeStep.PurgeVolume(volume));
                            }
                        });
        return steps;
    }

    private static void follow(
            SnapshotSchedule schedule,
            ClusterImage image,
            Volume volume,
            long nowMs,
            List<Step> steps) {
        SchedulePlan plan = SchedulePlan.of(schedule, scheduled(volume), nowMs);
        Set<Long> cloned = new HashSet<>();
        image.clonesOf(volume.id())
                .flatMap(clone -> clone.origin().stream())
                .forEach(origin -> cloned.add(origin.snapshot()));
        plan.delete().stream()
                .filter(snapshot -> snapshot.state() == Snapshot.State.READY)
                .filter(snapshot -> !snapshot.protection().holds(nowMs))
                .filter(snapshot -> !cloned.contains(snapshot.id()))
                .map(snapshot -> new VolumeStep.DeleteScheduled(volume, snapshot, nowMs))
                .forEach(steps::add);
        if (plan.take() && hasRoom(image, volume)) {
            steps.add(new VolumeStep.TakeScheduled(volume, nameOf(volume, nowMs), nowMs));
        }
    }

    /** Those that the volume's schedule has taken. */
    public static List<Snapshot> scheduled(Volume volume) {
        return volume.snapshots().stream()
                .filter(snapshot -> snapshot.visible() && snapshot.scheduled())
                .toList();
    }

    /** Whether a snapshot could be taken now. Each refusal would be one more entry of the log. */
    private static boolean hasRoom(ClusterImage image, Volume volume) {
        String project = volume.lifecycle().labels().project();
        long max = image.project(project).quota().maxSnapshots();
        return volume.sealing().isEmpty()
                && !volume.isShrinking()
                && volume.snapshots().size() < Snapshot.MAX_PER_VOLUME
                && (max == Project.Quota.UNLIMITED
                        || Project.useOf(image, project).snapshots() < max);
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
