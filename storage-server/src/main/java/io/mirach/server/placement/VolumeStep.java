package io.mirach.server.placement;

import io.mirach.model.Origin;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import java.util.List;

/** A step for a volume: by orders to its placement groups, or only by a log entry. */
public sealed interface VolumeStep extends Step {
    /** Takes steps of this kind; one method for each. */
    interface Taker<T> {
        T openVolume(OpenVolume step);

        T resizeVolume(ResizeVolume step);

        T takeScheduled(TakeScheduled step);

        T deleteScheduled(DeleteScheduled step);

        T purgeVolume(PurgeVolume step);

        T dropVolume(DropVolume step);

        T admit(Admit step);

        T sealHead(SealHead step);

        T forgetSnapshots(ForgetSnapshots step);

        T flatten(Flatten step);

        T sealSet(SealSet step);

        T abortSnapshot(AbortSnapshot step);
    }

    <T> T takenBy(Taker<T> taker);

    @Override
    default <T> T takenBy(VolumeStep.Taker<T> volumes, GroupStep.Taker<T> groups) {
        return takenBy(volumes);
    }

    /** A step that gives orders to the placement groups of one volume. */
    sealed interface OfGroups extends VolumeStep {
        Volume volume();
    }

    /** Make every placement group of a volume know it, then log that it is available. */
    record OpenVolume(Volume volume) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.openVolume(this);
        }

        @Override
        public String key() {
            return "open " + volume.id();
        }

        @Override
        public String subject() {
            return volume.id().toString();
        }
    }

    /**
     * Make every placement group of a volume know the size that is ordered, then log that they do.
     */
    record ResizeVolume(Volume volume) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.resizeVolume(this);
        }

        @Override
        public String key() {
            return "resize " + volume.id() + " version " + volume.lifecycle().size().version();
        }

        @Override
        public String subject() {
            return volume.id().toString();
        }
    }

    /** Log that a volume's schedule takes a snapshot; what follows is as for any other. */
    record TakeScheduled(Volume volume, String name, long atMs) implements VolumeStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.takeScheduled(this);
        }

        @Override
        public String key() {
            return "take a scheduled snapshot of " + volume.id();
        }
    }

    /** Log that a volume's schedule no longer wants a snapshot. */
    record DeleteScheduled(Volume volume, Snapshot snapshot, long atMs) implements VolumeStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.deleteScheduled(this);
        }

        @Override
        public String key() {
            return "delete scheduled snapshot " + snapshot.id() + " of " + volume.id();
        }
    }

    /** Log that a volume has been in the trash for long enough. */
    record PurgeVolume(Volume volume) implements VolumeStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.purgeVolume(this);
        }

        @Override
        public String key() {
            return "purge " + volume.id() + ", which was " + volume.name();
        }
    }

    /**
     * Make every placement group of a volume forget it, then log that it is gone. Not while the
     * volume is being opened: that order, coming last, would bring it back.
     */
    record DropVolume(Volume volume) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.dropVolume(this);
        }

        @Override
        public String key() {
            return "drop " + volume.id();
        }

        @Override
        public String subject() {
            return volume.id().toString();
        }
    }

    /**
     * Log which epochs are admitted in every placement group, then that they are. Does not wait for
     * an earlier set that is still on its way: that one no longer counts anywhere.
     */
    record Admit(Volume volume, VolumeAccess access) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.admit(this);
        }

        @Override
        public String key() {
            return "admit " + volume.id() + " version " + access.admissionVersion();
        }
    }

    /** Make every placement group of a volume seal its head, then log that they did. */
    record SealHead(Volume volume, Sealing sealing) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.sealHead(this);
        }

        @Override
        public String key() {
            return "seal " + sealing.sealed() + " of " + volume.id();
        }
    }

    /**
     * Make every placement group of a volume forget snapshots that nothing needs, then log that
     * they did. Not while the volume is being opened, which tells them of all that there are.
     */
    record ForgetSnapshots(Volume volume, List<Long> snapshots) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.forgetSnapshots(this);
        }

        @Override
        public String key() {
            return "forget snapshots " + snapshots + " of " + volume.id();
        }

        @Override
        public String subject() {
            return volume.id().toString();
        }
    }

    /**
     * Have every placement group of a clone copy what it reads from its parent, then log that it
     * depends on it no longer.
     */
    record Flatten(Volume volume, Origin origin) implements OfGroups {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.flatten(this);
        }

        @Override
        public String key() {
            return "flatten " + volume.id();
        }
    }

    /**
     * The same for all volumes of which snapshots are taken at one instant. Logged once for all:
     * until then nobody uses them.
     */
    record SealSet(long set, List<Volume> volumes) implements VolumeStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.sealSet(this);
        }

        @Override
        public String key() {
            return "seal the heads of snapshot set " + set;
        }
    }

    /** Log that a snapshot was not taken in time. */
    record AbortSnapshot(Volume volume, Sealing sealing) implements VolumeStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.abortSnapshot(this);
        }

        @Override
        public String key() {
            return "give up the snapshot of " + sealing.sealed() + " of " + volume.id();
        }
    }
}
