package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.IoLimits;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Changes of volumes. Pure. */
final class VolumeChanges {
    private VolumeChanges() {}

    static MetaTransition create(
            MetaState state, ClusterImage image, VolumeCommand.CreateVolume command) {
        if (image.volumes().holderOf(command.name()).isPresent()) {
            return exists(state, command.name());
        }
        if (!image.hasProject(command.labels().project())) {
            return ProjectChanges.noSuchProject(state, command.labels().project());
        }
        for (PlacementGroupId group : command.slots()) {
            if (!image.placementGroups().containsKey(group)) {
                return MetaTransition.refuse(
                        state, ErrorCode.NO_SUCH_PLACEMENT_GROUP, "there is no " + group);
            }
            if (state.moves().retirement().groups().contains(group)) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.NOT_READY,
                        group + " is being retired",
                        "repeat the command");
            }
        }
        MetaState.Counters counters = state.counters();
        Volume volume;
        try {
            volume =
                    new Volume(
                            new VolumeId(counters.nextVolume()),
                            command.name(),
                            command.sizeBytes(),
                            command.extentBytes(),
                            command.slots(),
                            new LayerId(counters.nextLayer()),
                            Volume.State.CREATING,
                            command.createdAtMs(),
                            command.options(),
                            List.of(),
                            Optional.empty(),
                            command.limits()
                                    .map(limits -> limits.applyTo(IoLimits.NONE))
                                    .orElse(IoLimits.NONE),
                            Optional.empty(),
                            Optional.empty(),
                            Lifecycle.NEW.with(command.labels()));
        } catch (IllegalArgumentException e) {
            return MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
        return MetaTransition.to(
                state, ImageEdit.put(image, volume), counters.afterVolume(), volume.id().value());
    }

    static MetaTransition setSchedule(
            MetaState state, ClusterImage image, VolumeCommand.SetSchedule command) {
        return change(
                state,
                image,
                command.volume(),
                v -> v.with(v.lifecycle().scheduled(command.schedule())));
    }

    static MetaTransition setIoLimits(
            MetaState state, ClusterImage image, VolumeCommand.SetIoLimits command) {
        return change(
                state,
                image,
                command.volume(),
                v -> v.withLimits(command.change().applyTo(v.limits())));
    }

    static MetaTransition change(
            MetaState state, ClusterImage image, VolumeId id, UnaryOperator<Volume> setting) {
        Volume volume = image.volumes().get(id);
        if (volume == null || !volume.exists()) {
            return noSuchVolume(state, id);
        }
        Volume changed = setting.apply(volume);
        return changed.equals(volume)
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(state, ImageEdit.put(image, changed));
    }

    static MetaTransition rename(
            MetaState state, ClusterImage image, VolumeCommand.RenameVolume command) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null || !volume.exists()) {
            return noSuchVolume(state, command.volume());
        }
        if (!VolumeName.isValid(command.name())) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + command.name() + "' is not a volume name");
        }
        if (volume.name().equals(command.name())) {
            return MetaTransition.unchanged(state);
        }
        if (image.volumes().holderOf(command.name()).isPresent()) {
            return exists(state, command.name());
        }
        return inUse(state, image, volume)
                .orElseGet(
                        () ->
                                MetaTransition.to(
                                        state, ImageEdit.put(image, volume.named(command.name()))));
    }

    static MetaTransition opened(MetaState state, ClusterImage image, VolumeId id) {
        Volume volume = image.volumes().get(id);
        if (volume == null) {
            return noSuchVolume(state, id);
        }
        return volume.state() == Volume.State.CREATING
                ? MetaTransition.to(
                        state, ImageEdit.put(image, volume.inState(Volume.State.AVAILABLE)))
                : MetaTransition.unchanged(state);
    }

    static MetaTransition delete(MetaState state, ClusterImage image, VolumeId id) {
        Volume volume = image.volumes().get(id);
        if (volume == null) {
            return noSuchVolume(state, id);
        }
        long snapshots = snapshotsOfUsers(state, volume);
        if (volume.state() != Volume.State.DELETING && snapshots > 0) {
            return hasSnapshots(state, volume, snapshots);
        }
        return delete(state, image, volume);
    }

    static MetaTransition deleteWithSnapshots(
            MetaState state, ClusterImage image, VolumeCommand.DeleteVolumeAndSnapshots command) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null) {
            return noSuchVolume(state, command.volume());
        }
        return keptSnapshot(state, volume, command.atMs())
                .orElseGet(() -> delete(state, image, volume));
    }

    private static MetaTransition delete(MetaState state, ClusterImage image, Volume volume) {
        if (volume.state() == Volume.State.DELETING) {
            return MetaTransition.unchanged(state);
        }
        return inUse(state, image, volume)
                .or(() -> CloneChanges.cloned(state, image, volume, Optional.empty()))
                .or(() -> SnapshotChanges.refusalWhileTakenInSet(state, volume))
                .orElseGet(
                        () ->
                                MetaTransition.to(
                                        state,
                                        ImageEdit.put(
                                                image, volume.inState(Volume.State.DELETING))));
    }

    /** Why a volume may not go to the trash, from where it is deleted without being asked. */
    static Optional<MetaTransition> refusalToTrash(
            MetaState state,
            ClusterImage image,
            Volume volume,
            VolumeCommand.TrashVolume command,
            boolean deferred) {
        long snapshots = snapshotsOfUsers(state, volume);
        return inUse(state, image, volume)
                .or(
                        () ->
                                deferred
                                        ? Optional.empty()
                                        : CloneChanges.cloned(
                                                state, image, volume, Optional.empty()))
                .or(() -> SnapshotChanges.refusalWhileTakenInSet(state, volume))
                .or(
                        () ->
                                snapshots > 0 && !command.withSnapshots()
                                        ? Optional.of(hasSnapshots(state, volume, snapshots))
                                        : keptSnapshot(state, volume, command.atMs()));
    }

    /** Those of backups go with the volume, unless somebody has protected them. */
    private static long snapshotsOfUsers(MetaState state, Volume volume) {
        Set<Long> held = state.backups().held(volume.id());
        return volume.snapshots().stream()
                .filter(Snapshot::visible)
                .filter(
                        each ->
                                !held.contains(each.id())
                                        || !each.protection().equals(Protection.NONE))
                .count();
    }

    private static MetaTransition hasSnapshots(MetaState state, Volume volume, long count) {
        return MetaTransition.refuse(
                state,
                ErrorCode.HAS_SNAPSHOTS,
                "volume "
                        + volume.name()
                        + " has "
                        + (count == 1 ? "a snapshot" : count + " snapshots"),
                "to delete them too, add --with-snapshots to: mirach volume rm " + volume.name());
    }

    /** SNAPSHOT_PROTECTED if one has to stay at that time. */
    private static Optional<MetaTransition> keptSnapshot(
            MetaState state, Volume volume, long atMs) {
        return volume.snapshots().stream()
                .flatMap(s -> RetentionChanges.kept(state, volume, s, atMs).stream())
                .findFirst();
    }

    /** VOLUME_IN_USE if somebody has it, or has the order to offer it. */
    static Optional<MetaTransition> inUse(MetaState state, ClusterImage image, Volume volume) {
        VolumeAccess access = image.accessTo(volume.id());
        if (!access.hosts().isEmpty()) {
            return HostChanges.inUse(state, volume, access, any -> true, false);
        }
        if (access.attachments().isEmpty() && access.exports().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                MetaTransition.refuse(
                        state,
                        ErrorCode.VOLUME_IN_USE,
                        access.attachments().isEmpty()
                                ? ExportChanges.ordered(access.exports().get(0), volume)
                                : "volume "
                                        + volume.name()
                                        + " is "
                                        + AttachmentChanges.holders(access.attachments()),
                        "mirach detach " + volume.name()));
    }

    static MetaTransition dropped(MetaState state, ClusterImage image, VolumeId id) {
        Volume volume = image.volumes().get(id);
        if (volume == null) {
            return MetaTransition.unchanged(state);
        }
        return volume.state() == Volume.State.DELETING
                ? MetaTransition.to(state, ImageEdit.removeVolume(image, id))
                : MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "volume " + volume.name() + " is not being deleted");
    }

    static MetaTransition exists(MetaState state, String name) {
        if (state.image().orElseThrow().volumeNamed(name).isEmpty()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "snapshots of a deleted volume '" + name + "' still have that name",
                    "delete them, or choose another name");
        }
        return MetaTransition.refuse(
                state, ErrorCode.VOLUME_EXISTS, "there is a volume '" + name + "' already");
    }

    static MetaTransition noSuchVolume(MetaState state, VolumeId id) {
        return MetaTransition.refuse(
                state, ErrorCode.NO_SUCH_VOLUME, "there is no volume " + id + " any longer");
    }
}
