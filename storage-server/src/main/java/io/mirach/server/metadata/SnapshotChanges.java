package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.Base;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.Protection;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotTree;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Changes of snapshots. Pure. What has to hold is that the snapshot is a cut: a write that was
 * issued after another one was acknowledged is never in it without that one.
 *
 * <p>With one writer the new head is in the map at once, and placement groups seal one after the
 * other while writes flow. A writer that has written to the new head knows it, and never names the
 * old one again; so what it issues later lands in the new head also where that is not sealed yet.
 * That a later writer of the volume does not know less is the doing of the attachment, which comes
 * with a map at least as new.
 *
 * <p>With several, one might write to the new head and tell another that has not heard of it. So
 * the new head stays closed, which is to say in nobody's map as the head, until all placement
 * groups have sealed the old one. So it is with a set of volumes, whoever writes to them: all new
 * heads open in one change of the map, once everything is sealed.
 */
final class SnapshotChanges {
    /** Nobody sees it. */
    private static final String ROLLED_BACK = "rolled-back";

    private static final String FOR_CLONES = "for-clones";

    private SnapshotChanges() {}

    static MetaTransition create(
            MetaState state, ClusterImage image, SnapshotCommand.CreateSnapshot command) {
        Volume volume = image.volumes().get(command.volume());
        Optional<MetaTransition> refusal =
                notAvailable(state, volume, command.volume())
                        .or(() -> refusal(state, volume, Optional.of(command.name())));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Snapshot snapshot =
                snapshotOfHead(
                        volume, command.name(), Snapshot.State.SEALING, command.createdAtMs());
        return cutting(
                state, image, volume, command.scheduled() ? snapshot.bySchedule() : snapshot);
    }

    /** One that users never see, and that stays while clones rest on it. */
    static MetaTransition createHidden(
            MetaState state, ClusterImage image, Volume volume, long atMs) {
        Snapshot hidden = snapshotOfHead(volume, FOR_CLONES, Snapshot.State.DROPPED, atMs);
        return refusal(state, volume, Optional.empty())
                .orElseGet(() -> cutting(state, image, volume, hidden));
    }

    private static MetaTransition cutting(
            MetaState state, ClusterImage image, Volume volume, Snapshot snapshot) {
        LayerId newHead = new LayerId(state.counters().nextLayer());
        return taking(
                state,
                image,
                volume,
                snapshot,
                mayWriteTogether(image.accessTo(volume.id())) ? volume.head() : newHead,
                Optional.empty());
    }

    /** All or none: the first volume that cannot take part is the answer. */
    static MetaTransition createSet(
            MetaState state, ClusterImage image, SnapshotCommand.CreateSnapshotSet command) {
        Map<VolumeId, Volume> changed = new LinkedHashMap<>();
        MetaState.Counters counters = state.counters();
        long set = 0;
        for (SnapshotCommand.NewSnapshot wanted : command.snapshots()) {
            Volume volume = image.volumes().get(wanted.volume());
            Optional<MetaTransition> refusal =
                    notAvailable(state, volume, wanted.volume())
                            .or(() -> refusal(state, volume, Optional.of(wanted.name())));
            if (refusal.isPresent()) {
                return refusal.get();
            }
            if (changed.isEmpty()) {
                set = volume.head().value();
            }
            Snapshot snapshot =
                    snapshotOfHead(
                                    volume,
                                    wanted.name(),
                                    Snapshot.State.SEALING,
                                    command.createdAtMs())
                            .inSet(set);
            LayerId newHead = new LayerId(counters.nextLayer());
            Volume sealing = sealing(volume, snapshot, volume.head(), newHead, Optional.empty());
            if (changed.put(volume.id(), sealing) != null) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.INVALID_ARGUMENT,
                        "volume " + volume.name() + " is named twice: it has one state at a time");
            }
            counters = counters.afterLayer();
        }
        return changed.isEmpty()
                ? MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, "no volume is named")
                : MetaTransition.to(state, ImageEdit.put(image, changed.values()), counters, set);
    }

    /**
     * Seals the head as for a snapshot. The new one is open at once, since there is nobody who
     * could write.
     */
    static MetaTransition rollBack(
            MetaState state, ClusterImage image, SnapshotCommand.RollBack command) {
        Volume volume = image.volumes().get(command.volume());
        Optional<MetaTransition> refusal =
                notAvailable(state, volume, command.volume())
                        .or(() -> VolumeChanges.inUse(state, image, volume))
                        .or(() -> RetentionChanges.notReady(state, volume, command.snapshot()))
                        .or(() -> refusal(state, volume, command.keepAs()));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Snapshot target = volume.snapshot(command.snapshot()).orElseThrow();
        if (target.sizeBytes() > volume.sizeBytes()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.INVALID_ARGUMENT,
                    "volume " + volume.name() + " is smaller now than it was at the snapshot",
                    "grow it first: mirach volume resize "
                            + volume.name()
                            + " "
                            + target.sizeBytes());
        }
        LayerId newHead = new LayerId(state.counters().nextLayer());
        return taking(
                state,
                image,
                volume,
                snapshotOfHead(
                        volume,
                        command.keepAs().orElse(ROLLED_BACK),
                        command.keepAs().isPresent()
                                ? Snapshot.State.SEALING
                                : Snapshot.State.DROPPED,
                        command.atMs()),
                newHead,
                Optional.of(new Base(command.snapshot(), newHead)));
    }

    private static Snapshot snapshotOfHead(
            Volume volume, String name, Snapshot.State snapshotState, long createdAtMs) {
        return new Snapshot(
                volume.head().value(),
                name,
                volume.head(),
                volume.sizeBytes(),
                snapshotState,
                createdAtMs,
                volume.headBase(),
                Protection.NONE,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private static MetaTransition taking(
            MetaState state,
            ClusterImage image,
            Volume volume,
            Snapshot snapshot,
            LayerId head,
            Optional<Base> newHeadBase) {
        MetaState.Counters counters = state.counters();
        LayerId newHead = new LayerId(counters.nextLayer());
        return MetaTransition.to(
                state,
                ImageEdit.put(image, sealing(volume, snapshot, head, newHead, newHeadBase)),
                counters.afterLayer(),
                snapshot.id());
    }

    /**
     * The volume as its head becomes that snapshot.
     *
     * @param head what clients take for it meanwhile: the new one, or still the old one
     */
    private static Volume sealing(
            Volume volume,
            Snapshot snapshot,
            LayerId head,
            LayerId newHead,
            Optional<Base> newHeadBase) {
        List<Snapshot> snapshots = new ArrayList<>(volume.snapshots());
        snapshots.add(snapshot);
        return volume.with(
                head,
                new SnapshotTree(snapshots, newHeadBase),
                Optional.of(new Sealing(snapshot.id(), volume.head(), newHead, newHeadBase)));
    }

    /** Why nothing can be done with the layers of a volume; empty if something can. */
    static Optional<MetaTransition> notAvailable(MetaState state, Volume volume, VolumeId id) {
        if (volume == null || !volume.exists()) {
            return Optional.of(VolumeChanges.noSuchVolume(state, id));
        }
        return notOpen(state, volume);
    }

    static Optional<MetaTransition> notOpen(MetaState state, Volume volume) {
        return volume.state() == Volume.State.CREATING
                ? Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.VOLUME_NOT_READY,
                                "volume " + volume.name() + " is still being created"))
                : SizeChanges.refusalWhileShrinking(state, volume);
    }

    /**
     * Why the head cannot be sealed now.
     *
     * @param name of the snapshot that it becomes; empty if it becomes none
     */
    private static Optional<MetaTransition> refusal(
            MetaState state, Volume volume, Optional<String> name) {
        if (name.filter(n -> !VolumeName.isValid(n)).isPresent()) {
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.INVALID_ARGUMENT,
                            "'" + name.get() + "' is not a name for a snapshot"));
        }
        if (name.flatMap(volume::snapshotNamed).isPresent()) {
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.SNAPSHOT_EXISTS,
                            "volume "
                                    + volume.name()
                                    + " has a snapshot '"
                                    + name.get()
                                    + "' already"));
        }
        if (volume.sealing().isPresent()) {
            String which =
                    volume.snapshot(volume.sealing().get().snapshot())
                            .map(s -> s.visible() ? "snapshot '" + s.name() + "'" : "")
                            .filter(text -> !text.isEmpty())
                            .orElse("a clone, a rollback, or a snapshot that was given up");
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.SNAPSHOT_NOT_READY,
                            "placement groups of volume "
                                    + volume.name()
                                    + " are still being told of "
                                    + which,
                            "repeat the command; if it stays so, a placement group does not"
                                    + " answer: see 'mirach status'"));
        }
        return RetentionChanges.tooMany(state, volume);
    }

    /**
     * Whether two may write at the same time, in what order somebody knows. One that was revoked
     * counts: until the placement groups have heard of it, it may still write.
     */
    private static boolean mayWriteTogether(VolumeAccess access) {
        return access.attachments().stream().filter(a -> a.mode().writes()).count() > 1;
    }

    /**
     * Why nobody more may be given the right to write now; empty if someone may. One that writes
     * already may not know the new head yet. It would have to, if another wrote beside it.
     *
     * @param after the attachments as they would be
     */
    static Optional<MetaTransition> refusalOfAnotherWriter(
            MetaState state, Volume volume, VolumeAccess after) {
        boolean cutting =
                volume.sealing().filter(s -> s.newHead().equals(volume.head())).isPresent()
                        && (volume.snapshotBeingTaken().isPresent()
                                || Cuts.isUnderWay(state.image().orElseThrow(), volume));
        boolean together =
                after.held().map(Attachment::mode).filter(Attachment.Mode::writes).count() > 1;
        return cutting && together
                ? Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.VOLUME_NOT_READY,
                                "a snapshot of volume "
                                        + volume.name()
                                        + " is being taken; another writer has to wait for it"))
                : Optional.empty();
    }

    static MetaTransition confirmDigest(
            MetaState state, ClusterImage image, SnapshotCommand.ConfirmDigest command) {
        Optional<Volume> found = image.volumes().find(command.volume());
        Optional<Snapshot> unconfirmed =
                found.flatMap(v -> v.snapshot(command.snapshot()))
                        .filter(
                                s ->
                                        s.state() == Snapshot.State.READY
                                                && s.digestConfirmed().isEmpty());
        if (unconfirmed.isEmpty()) {
            return recordDigest(
                    state,
                    image,
                    new SnapshotCommand.RecordDigest(
                            command.volume(), command.snapshot(), command.digest()));
        }
        Volume volume = found.get();
        if (!unconfirmed.get().digest().orElse(command.digest()).equals(command.digest())) {
            // Digests follow from each other, so the others may have inherited the error.
            volume =
                    volume.with(
                            volume.head(),
                            volume.snapshots().stream()
                                    .map(
                                            s ->
                                                    s.digestConfirmed().isPresent()
                                                            ? s
                                                            : s.withoutDigest())
                                    .toList(),
                            volume.sealing());
        }
        Snapshot confirmed = unconfirmed.get().withConfirmedDigest(command.digest());
        return MetaTransition.to(state, ImageEdit.put(image, volume.withSnapshot(confirmed)));
    }

    static MetaTransition recordDigest(
            MetaState state, ClusterImage image, SnapshotCommand.RecordDigest command) {
        Optional<Volume> volume = Optional.ofNullable(image.volumes().get(command.volume()));
        Optional<Snapshot> snapshot =
                volume.flatMap(v -> v.snapshot(command.snapshot()))
                        .filter(s -> s.state() == Snapshot.State.READY);
        if (snapshot.isEmpty()) {
            return MetaTransition.refuse(
                    state, ErrorCode.NO_SUCH_SNAPSHOT, "the snapshot was deleted meanwhile");
        }
        Optional<String> known = snapshot.get().digest();
        if (known.isEmpty()) {
            Snapshot recorded = snapshot.get().withDigest(command.digest());
            return MetaTransition.to(
                    state, ImageEdit.put(image, volume.get().withSnapshot(recorded)));
        }
        return known.get().equals(command.digest())
                ? MetaTransition.unchanged(state)
                : MetaTransition.refuse(
                        state,
                        ErrorCode.CHECKSUM_MISMATCH,
                        "snapshot "
                                + volume.get().name()
                                + "@"
                                + snapshot.get().name()
                                + " had digest "
                                + known.get()
                                + " when it was read before, and now "
                                + command.digest(),
                        "one of the two readings was wrong: check the replicas with"
                                + " 'mirach pg scrub all', then repeat the command");
    }

    /**
     * Why a volume cannot be deleted now: there would be no snapshot of it, but of the others that
     * are taken with it.
     */
    static Optional<MetaTransition> refusalWhileTakenInSet(MetaState state, Volume volume) {
        return volume.snapshotBeingTaken()
                .filter(snapshot -> snapshot.set().isPresent())
                .map(
                        snapshot ->
                                MetaTransition.refuse(
                                        state,
                                        ErrorCode.SNAPSHOT_NOT_READY,
                                        "snapshot "
                                                + volume.name()
                                                + "@"
                                                + snapshot.name()
                                                + " is being taken together with others",
                                        "repeat the command"));
    }

    /**
     * Opens the new head, if that is still closed: the snapshot is there, unless it was given up.
     */
    static MetaTransition layerSealed(
            MetaState state, ClusterImage image, SnapshotCommand.LayerSealed command) {
        Volume volume = image.volumes().get(command.volume());
        boolean meant = isSealing(volume, command.snapshot()) && volume.setBeingTaken().isEmpty();
        return meant
                ? MetaTransition.to(state, ImageEdit.put(image, sealed(volume)))
                : MetaTransition.unchanged(state);
    }

    /** Opens the new heads of all its volumes. */
    static MetaTransition setSealed(
            MetaState state, ClusterImage image, SnapshotCommand.SnapshotSetSealed command) {
        List<Volume> volumes = image.volumesOfSetBeingTaken(command.set());
        // What a placement group has done before it was recovered may be undone: it is told again.
        return volumes.isEmpty()
                        || volumes.stream().anyMatch(v -> v.state() != Volume.State.AVAILABLE)
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(
                        state,
                        ImageEdit.put(
                                image, volumes.stream().map(SnapshotChanges::sealed).toList()));
    }

    /**
     * Opens the new head, and those of the same set. The seals that are missing have yet to come.
     * Clones that waited for the snapshot go with it, and so do the receipts: the requests may be
     * repeated.
     */
    static MetaTransition abort(
            MetaState state, ClusterImage image, SnapshotCommand.AbortSnapshot command) {
        Volume volume = image.volumes().get(command.volume());
        if (!isSealing(volume, command.snapshot()) || !Cuts.isUnderWay(image, volume)) {
            return MetaTransition.unchanged(state);
        }
        List<Volume> together =
                volume.setBeingTaken().map(image::volumesOfSetBeingTaken).orElse(List.of(volume));
        List<Volume> changed =
                new ArrayList<>(together.stream().map(SnapshotChanges::givenUp).toList());
        MetaState next =
                state.withoutReceipt(
                        Receipt.Kind.SNAPSHOT, volume.setBeingTaken().orElse(command.snapshot()));
        for (Volume clone : Cuts.waitingClones(image, volume)) {
            changed.add(clone.inState(Volume.State.DELETING));
            next = next.withoutReceipt(Receipt.Kind.VOLUME, clone.id().value());
        }
        return MetaTransition.to(next, ImageEdit.put(image, changed));
    }

    private static boolean isSealing(Volume volume, long snapshot) {
        return volume != null
                && volume.sealing().filter(sealing -> sealing.snapshot() == snapshot).isPresent();
    }

    private static Volume sealed(Volume volume) {
        return withOpenHead(volume, Snapshot.State.READY, Optional.empty());
    }

    private static Volume givenUp(Volume volume) {
        return withOpenHead(volume, Snapshot.State.DROPPED, volume.sealing());
    }

    private static Volume withOpenHead(
            Volume volume, Snapshot.State next, Optional<Sealing> stillSealing) {
        Volume known =
                volume.snapshotBeingTaken()
                        .map(taken -> volume.withSnapshot(taken.in(next)))
                        .orElse(volume);
        return known.with(volume.sealing().orElseThrow().newHead(), known.tree(), stillSealing);
    }
}
