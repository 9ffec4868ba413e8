package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.mirach.model.ClusterImage;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.LayerId;
import io.mirach.model.OptionsReader;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import java.util.List;
import java.util.Optional;

/** Changes of volumes and of the projects that they belong to. */
public sealed interface VolumeCommand extends MetaCommand {
    /** Reply: the volume's id. */
    @JsonDeserialize(using = OptionsReader.class)
    record CreateVolume(
            String name,
            long sizeBytes,
            int extentBytes,
            List<PlacementGroupId> slots,
            long createdAtMs,
            @JsonUnwrapped VolumeOptions options,
            VolumeLabels labels,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<IoLimitsChange> limits)
            implements VolumeCommand {
        public CreateVolume {
            // Absent from what releases without labels have logged.
            labels = labels == null ? VolumeLabels.NONE : labels;
        }

        @Override
        public int level() {
            return options.level();
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, VolumeChanges.create(state, image, this));
        }
    }

    /** Changes some of a volume's plain settings. */
    record SetOptions(VolumeId volume, VolumeOptions.Change change) implements VolumeCommand {

        @Override
        public int level() {
            return change.level();
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.change(
                    state, image, volume, v -> v.withOptions(v.options().with(change)));
        }
    }

    /** Changes some of the limits of a volume. */
    record SetIoLimits(VolumeId volume, IoLimitsChange change) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.setIoLimits(state, image, this);
        }
    }

    /** Changes some of a volume's labels. */
    record SetLabels(VolumeId volume, VolumeLabels.Change change) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, ProjectChanges.setLabels(state, image, this));
        }
    }

    /** Has snapshots of a volume taken by themselves from now on; empty: no longer. */
    record SetSchedule(VolumeId volume, Optional<SnapshotSchedule> schedule)
            implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.setSchedule(state, image, this);
        }
    }

    /**
     * Changes what a project may have; makes it, with an id, if there is none.
     *
     * @param defaults what the change starts from if the project is new
     */
    record SetProjectLimits(String name, Project.QuotaChange change, Project.Quota defaults)
            implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.set(
                    state, image, name, change, defaults, Optional.of(image.version()));
        }
    }

    /** Refused while it has volumes. */
    record RemoveProject(String name) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.remove(state, image, name);
        }
    }

    /**
     * Gives a volume another size, once its placement groups know it. No change if it has it, or is
     * to have it.
     *
     * @param shrink whether it may get smaller
     * @param reconnect see {@link io.mirach.model.SizeOrder#reconnect}
     */
    record ResizeVolume(VolumeId volume, long sizeBytes, boolean shrink, boolean reconnect)
            implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, SizeChanges.resize(state, image, this));
        }
    }

    /** Every placement group of the volume knows the size that was ordered under that version. */
    record VolumeResized(VolumeId volume, long version) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return SizeChanges.resized(state, image, this);
        }
    }

    /** Every placement group of the volume knows it. */
    record VolumeOpened(VolumeId volume) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.opened(state, image, volume);
        }
    }

    /**
     * Moves a volume to the trash: its name is free from now on.
     *
     * @param withSnapshots also if it has some
     * @param keepMs how long it can be restored
     */
    record TrashVolume(VolumeId volume, boolean withSnapshots, long atMs, long keepMs)
            implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, TrashChanges.trash(state, image, this, false));
        }
    }

    /** The same though it has clones. It stays in the trash until they are gone or flattened. */
    record TrashVolumeDeferred(VolumeId volume, boolean withSnapshots, long atMs, long keepMs)
            implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(
                    state,
                    TrashChanges.trash(
                            state,
                            image,
                            new TrashVolume(volume, withSnapshots, atMs, keepMs),
                            true));
        }
    }

    /** The same, and its snapshots stay in use. It stays in the trash until they are deleted. */
    record TrashVolumeKeepingSnapshots(VolumeId volume, long atMs, long keepMs)
            implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(
                    state, TrashChanges.trashKeepingSnapshots(state, image, this));
        }
    }

    /** Refused while it is in use: NBD clients that connect anew ask for the name. */
    record RenameVolume(VolumeId volume, String name) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.rename(state, image, this);
        }
    }

    /** Takes a volume out of the trash, under that name. */
    record RestoreVolume(VolumeId volume, String name) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, TrashChanges.restore(state, image, this));
        }
    }

    /** Deletes a volume that has been in the trash since then. */
    record PurgeVolume(VolumeId volume, long trashedAtMs) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return TrashChanges.purge(state, image, this);
        }
    }

    /** Its name is free from now on. Refused while it has snapshots. */
    record DeleteVolume(VolumeId volume) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.delete(state, image, volume);
        }
    }

    /**
     * The same, with all snapshots that it has.
     *
     * @param atMs wall clock, which says whether one is still locked
     */
    record DeleteVolumeAndSnapshots(VolumeId volume, long atMs) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.deleteWithSnapshots(state, image, this);
        }
    }

    /**
     * Makes a volume that begins as a snapshot of another one. Reply: the volume's id.
     *
     * @param sizeBytes no less than the snapshot's
     * @param dropSnapshot whether the snapshot was only taken for this, and goes with the clone;
     *     only in entries from below level 4
     */
    record CloneVolume(
            VolumeId parent,
            long snapshot,
            boolean dropSnapshot,
            String name,
            long sizeBytes,
            long createdAtMs,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<CloneSettings> settings)
            implements VolumeCommand {

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, CloneChanges.create(state, image, this));
        }
    }

    /**
     * Makes a volume that begins as another one is now, and the hidden snapshot that it rests on.
     * Reply: the volume's id.
     *
     * @param sizeBytes empty for the parent's
     * @param recent which snapshots it may share with other clones; empty for none
     */
    record CloneHead(
            VolumeId parent,
            Optional<Recent> recent,
            String name,
            Optional<Long> sizeBytes,
            long createdAtMs,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<CloneSettings> settings)
            implements VolumeCommand {

        /**
         * The snapshots that hold all that was written before the request.
         *
         * @param from the lowest id
         * @param whileHead only as long as this is the head; only in entries of level 4
         */
        public record Recent(long from, Optional<LayerId> whileHead) {
            boolean includes(Snapshot snapshot, LayerId head) {
                return snapshot.id() >= from && whileHead.orElse(head).equals(head);
            }
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, CloneChanges.createOfHead(state, image, this));
        }
    }

    /** A clone is to copy what it reads from its parent. */
    record FlattenVolume(VolumeId volume) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return CloneChanges.flatten(state, image, volume);
        }
    }

    /** In no placement group does the volume read from that snapshot any longer. */
    record VolumeFlattened(VolumeId volume, long snapshot) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return CloneChanges.flattened(state, image, this);
        }
    }

    /** No placement group knows it any longer. */
    record VolumeDropped(VolumeId volume) implements VolumeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.dropped(state, image, volume);
        }
    }
}
