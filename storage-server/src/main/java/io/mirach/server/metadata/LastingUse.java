package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What volumes will still use once backups and standbys have released their snapshots. No limit
 * stops a backup from taking or releasing one, so a limit must stop the change that makes it last:
 * a protection keeps it as the user's, and a clone keeps it as trash. Pure.
 */
@NullMarked
public record LastingUse(MetaState state) {
    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    /** Its snapshots that take the nodes' memory, hidden ones included. */
    public long layers(Volume volume) {
        Set<Long> cloned = cloned(volume);
        return volume.snapshots().size()
                - unprotectedHeld(volume).filter(each -> !cloned.contains(each.id())).count();
    }

    private long snapshots(Volume volume) {
        return volume.hasItsName()
                ? volume.snapshots().stream().filter(Snapshot::visible).count()
                        - unprotectedHeld(volume).count()
                : 0;
    }

    private long trashBytes(Volume volume) {
        Set<Long> cloned = cloned(volume);
        return image().volumes().trashBytesIn(volume)
                + (cloned.isEmpty()
                        ? 0
                        : unprotectedHeld(volume)
                                .filter(each -> cloned.contains(each.id()))
                                .mapToLong(Snapshot::sizeBytes)
                                .sum());
    }

    private Stream<Snapshot> unprotectedHeld(Volume volume) {
        return state.backups().held(volume.id()).stream()
                .flatMap(id -> volume.snapshot(id).stream())
                .filter(each -> each.visible() && each.protection().equals(Protection.NONE));
    }

    private Set<Long> cloned(Volume volume) {
        return image().clonesOf(volume.id())
                .filter(clone -> clone.state() != Volume.State.DELETING)
                .map(clone -> clone.origin().orElseThrow().snapshot())
                .collect(Collectors.toSet());
    }

    /** The volumes whose use may differ from that earlier one. A clone changes its parent's. */
    public Set<VolumeId> changedSince(LastingUse before) {
        Set<VolumeId> changed = new TreeSet<>();
        for (VolumeId id : image().volumesChangedSince(before.image())) {
            changed.add(id);
            Stream.of(before, this)
                    .flatMap(use -> use.image().volumes().find(id).stream())
                    .flatMap(volume -> volume.origin().stream())
                    .forEach(origin -> changed.add(origin.volume()));
        }
        return changed;
    }

    /** Fails with OVER_QUOTA if a project's use has grown, and exceeds its quota. */
    void requireWithinQuotas(LastingUse before) {
        Set<VolumeId> changed = changedSince(before);
        for (String name : volumes(changed).map(Volume::project).distinct().toList()) {
            Project.Quota quota = image().project(name).quota();
            long maxSnapshots = quota.maxSnapshots();
            // The sum over all of a project's snapshots is at hand, and never lower.
            if (maxSnapshots != Project.Quota.UNLIMITED
                    && image().volumes().useOf(name).snapshots() > maxSnapshots
                    && exceeds(before, changed, name, LastingUse::snapshots, maxSnapshots)) {
                throw overQuota(
                        name,
                        "may have %s snapshots, and would keep more".formatted(maxSnapshots),
                        "delete snapshots",
                        "--max-snapshots N");
            }
            long maxTrash = quota.maxTrashBytes().orElse(Project.Quota.UNLIMITED);
            if (maxTrash != Project.Quota.UNLIMITED
                    && exceeds(before, changed, name, LastingUse::trashBytes, maxTrash)
                    && sum(image().volumes().values().stream(), name, LastingUse::trashBytes)
                                    - ProjectChanges.exemptTrashBytes(
                                            before.state, image().volumes(), name)
                            > maxTrash) {
                throw overQuota(
                        name,
                        "may keep %s bytes in the trash and for clones, and would keep more once backups release their cloned snapshots"
                                .formatted(maxTrash),
                        "purge what 'mirach trash ls' shows, or flatten clones",
                        "--max-trash SIZE");
            }
        }
    }

    /** Only a change that adds to the use pays for a look at all volumes. */
    private boolean exceeds(
            LastingUse before,
            Set<VolumeId> changed,
            String project,
            ToLongBiFunction<LastingUse, Volume> measure,
            long max) {
        return sum(volumes(changed), project, measure)
                        > before.sum(before.volumes(changed), project, measure)
                && sum(image().volumes().values().stream(), project, measure) > max;
    }

    private Stream<Volume> volumes(Set<VolumeId> ids) {
        return ids.stream().flatMap(id -> image().volumes().find(id).stream());
    }

    private long sum(
            Stream<Volume> volumes, String project, ToLongBiFunction<LastingUse, Volume> measure) {
        return volumes.filter(volume -> volume.project().equals(project))
                .mapToLong(volume -> measure.applyAsLong(this, volume))
                .sum();
    }

    private static MirachException overQuota(
            String project, String detail, String remedy, String option) {
        return new MirachException(ErrorCode.OVER_QUOTA, "project " + project + " " + detail)
                .withRemedy(
                        "%s; an administrator may raise it: mirach project set %s %s"
                                .formatted(remedy, project, option));
    }
}
