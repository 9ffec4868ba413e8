package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Trashed;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;

/** Volumes go to the trash, come back, and are deleted from there. Pure. */
final class TrashChanges {
    private TrashChanges() {}

    static MetaTransition trash(
            MetaState state,
            ClusterImage image,
            VolumeCommand.TrashVolume command,
            boolean deferred) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null) {
            return VolumeChanges.noSuchVolume(state, command.volume());
        }
        if (!volume.exists()) {
            return MetaTransition.unchanged(state);
        }
        Optional<MetaTransition> refusal =
                VolumeChanges.refusalToTrash(state, image, volume, command, deferred);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Trashed trashed = new Trashed(command.atMs(), command.atMs() + command.keepMs(), false);
        return put(state, image, volume.with(volume.lifecycle().with(Optional.of(trashed))));
    }

    static MetaTransition trashKeepingSnapshots(
            MetaState state,
            ClusterImage image,
            VolumeCommand.TrashVolumeKeepingSnapshots command) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null) {
            return VolumeChanges.noSuchVolume(state, command.volume());
        }
        if (!volume.exists()) {
            return MetaTransition.unchanged(state);
        }
        Trashed trashed = new Trashed(command.atMs(), command.atMs() + command.keepMs(), true);
        return VolumeChanges.inUse(state, image, volume)
                .or(() -> SnapshotChanges.refusalWhileTakenInSet(state, volume))
                .orElseGet(
                        () ->
                                put(
                                        state,
                                        image,
                                        volume.with(
                                                volume.lifecycle().with(Optional.of(trashed)))));
    }

    static MetaTransition restore(
            MetaState state, ClusterImage image, VolumeCommand.RestoreVolume command) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null || volume.state() == Volume.State.DELETING) {
            return noLongerThere(state, command.volume());
        }
        if (volume.exists()) {
            return volume.name().equals(command.name())
                    ? MetaTransition.unchanged(state)
                    : noLongerThere(state, command.volume());
        }
        if (image.volumes()
                .holderOf(command.name())
                .filter(other -> !other.id().equals(volume.id()))
                .isPresent()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.VOLUME_EXISTS,
                    "there is a volume '" + command.name() + "' already",
                    "give it another name: mirach trash restore " + volume.name() + " --as NAME");
        }
        try {
            return put(
                    state,
                    image,
                    volume.named(command.name())
                            .with(volume.lifecycle().with(Optional.<Trashed>empty())));
        } catch (IllegalArgumentException e) {
            return MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
    }

    /** A late order does not hit a volume that was restored, and thrown away again since. */
    static MetaTransition purge(
            MetaState state, ClusterImage image, VolumeCommand.PurgeVolume command) {
        Volume volume = image.volumes().get(command.volume());
        boolean meant =
                volume != null
                        && volume.state() != Volume.State.DELETING
                        && volume.lifecycle()
                                .trashed()
                                .filter(trashed -> trashed.atMs() == command.trashedAtMs())
                                .isPresent();
        if (meant && volume.keepsSnapshots()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.HAS_SNAPSHOTS,
                    "volume " + volume.name() + " was deleted so that its snapshots stay",
                    "delete those first; see 'mirach snapshot ls'");
        }
        // Only a deferred deletion brings a volume with clones here.
        return meant
                ? CloneChanges.cloned(state, image, volume, Optional.empty())
                        .orElseGet(() -> put(state, image, volume.inState(Volume.State.DELETING)))
                : MetaTransition.unchanged(state);
    }

    private static MetaTransition put(MetaState state, ClusterImage image, Volume volume) {
        return MetaTransition.to(state, ImageEdit.put(image, volume));
    }

    private static MetaTransition noLongerThere(MetaState state, VolumeId id) {
        return MetaTransition.refuse(
                state,
                ErrorCode.NO_SUCH_VOLUME,
                id + " is not in the trash any longer",
                "mirach trash ls");
    }
}
