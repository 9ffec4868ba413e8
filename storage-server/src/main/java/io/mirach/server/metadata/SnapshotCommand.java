package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Protection;
import io.mirach.model.VolumeId;
import java.util.List;
import java.util.Optional;

/** Changes of snapshots. */
public sealed interface SnapshotCommand extends MetaCommand {
    /**
     * Takes a snapshot: from now on, or once all placement groups have sealed the head, another
     * layer is the head. Reply: the snapshot's id.
     *
     * @param scheduled whether the volume's schedule takes it
     */
    record CreateSnapshot(VolumeId volume, String name, long createdAtMs, Boolean scheduled)
            implements SnapshotCommand {
        public CreateSnapshot {
            // Absent from what releases without schedules have logged.
            scheduled = scheduled != null && scheduled;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, SnapshotChanges.create(state, image, this));
        }
    }

    /** A snapshot that is to be taken of a volume. */
    record NewSnapshot(VolumeId volume, String name) {}

    /**
     * Takes snapshots of several volumes at one instant: their heads are closed until all placement
     * groups of all of them have sealed. Reply: the set's id.
     */
    record CreateSnapshotSet(List<NewSnapshot> snapshots, long createdAtMs)
            implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(state, SnapshotChanges.createSet(state, image, this));
        }
    }

    /** Every placement group of every volume of that set has sealed. */
    record SnapshotSetSealed(long set) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return SnapshotChanges.setSealed(state, image, this);
        }
    }

    /** Every placement group of the volume has sealed that snapshot's layer. */
    record LayerSealed(VolumeId volume, long snapshot) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return SnapshotChanges.layerSealed(state, image, this);
        }
    }

    /**
     * Some placement group has not sealed that snapshot's layer in time: there is no snapshot, nor
     * any other of its set.
     */
    record AbortSnapshot(VolumeId volume, long snapshot) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return SnapshotChanges.abort(state, image, this);
        }
    }

    /**
     * Makes a volume what it was at a snapshot: from now on, another layer is the head, which rests
     * on the snapshot's. Newer snapshots stay. Reply: the id of the state before it.
     *
     * @param keepAs the name of the snapshot that the state before it becomes; empty: it is dropped
     */
    record RollBack(VolumeId volume, long snapshot, Optional<String> keepAs, long atMs)
            implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Revisions.raised(
                    state,
                    volume,
                    ProjectChanges.withinQuota(
                            state, SnapshotChanges.rollBack(state, image, this)));
        }
    }

    /**
     * Its name is free from now on.
     *
     * @param atMs wall clock, which says whether it is still locked
     */
    record DeleteSnapshot(VolumeId volume, long snapshot, long atMs) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RetentionChanges.delete(state, image, this, false);
        }
    }

    /** The same though it has clones. Its blocks stay until they are gone or flattened. */
    record DeleteSnapshotDeferred(VolumeId volume, long snapshot, long atMs)
            implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.withinQuota(
                    state,
                    RetentionChanges.delete(
                            state, image, new DeleteSnapshot(volume, snapshot, atMs), true));
        }
    }

    /** No placement group of the volume has these under their names any longer. */
    record SnapshotsForgotten(VolumeId volume, List<Long> snapshots) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RetentionChanges.forgotten(state, image, this);
        }
    }

    /**
     * Protects a snapshot, or takes its protection away. What is locked stays so.
     *
     * @param atMs wall clock, which says whether it is still locked
     */
    record ProtectSnapshot(VolumeId volume, long snapshot, Protection protection, long atMs)
            implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RetentionChanges.protect(state, image, this);
        }
    }

    /**
     * Someone has read all of a snapshot. Its content never changes, so another digest than one
     * that is recorded is refused.
     */
    record RecordDigest(VolumeId volume, long snapshot, String digest) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return SnapshotChanges.recordDigest(state, image, this);
        }
    }

    /**
     * The same from someone who went by the snapshot's id. It replaces a digest that is not
     * confirmed.
     */
    record ConfirmDigest(VolumeId volume, long snapshot, String digest) implements SnapshotCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return SnapshotChanges.confirmDigest(state, image, this);
        }
    }
}
