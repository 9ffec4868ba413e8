package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotTree;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * How long snapshots stay. Pure. One that is deleted leaves the users' sight at once, and the map
 * when no placement group has it any longer under its name; what it held is merged by them.
 */
final class RetentionChanges {
    private RetentionChanges() {}

    static MetaTransition delete(
            MetaState state,
            ClusterImage image,
            SnapshotCommand.DeleteSnapshot command,
            boolean deferred) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null || !volume.hasItsName()) {
            return VolumeChanges.noSuchVolume(state, command.volume());
        }
        Optional<MetaTransition> refusal = notReady(state, volume, command.snapshot());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Snapshot snapshot = volume.snapshot(command.snapshot()).orElseThrow();
        MetaTransition done =
                kept(state, volume, snapshot, command.atMs())
                        .or(
                                () ->
                                        deferred
                                                ? Optional.empty()
                                                : CloneChanges.cloned(
                                                        state,
                                                        image,
                                                        volume,
                                                        Optional.of(snapshot)))
                        .orElseGet(
                                () ->
                                        MetaTransition.to(
                                                state,
                                                ImageEdit.put(
                                                        image,
                                                        volume.withSnapshot(
                                                                snapshot.in(
                                                                        Snapshot.State.DROPPED)))));
        // A twin stays for other snapshots' clones, and so becomes trash as by a deferred deletion.
        return !deferred && Cuts.clonesOn(image, volume, snapshot.id()).findAny().isPresent()
                ? ProjectChanges.withinQuota(state, done)
                : done;
    }

    static MetaTransition forgotten(
            MetaState state, ClusterImage image, SnapshotCommand.SnapshotsForgotten command) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null) {
            return MetaTransition.unchanged(state);
        }
        List<Long> leaving = image.unneededSnapshots(volume);
        SnapshotTree tree =
                volume.tree()
                        .without(
                                s ->
                                        command.snapshots().contains(s.id())
                                                && leaving.contains(s.id()));
        return tree.equals(volume.tree())
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(state, ImageEdit.put(image, volume.with(tree)));
    }

    static MetaTransition protect(
            MetaState state, ClusterImage image, SnapshotCommand.ProtectSnapshot command) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null || !volume.hasItsName()) {
            return VolumeChanges.noSuchVolume(state, command.volume());
        }
        Optional<Snapshot> found = volume.snapshot(command.snapshot()).filter(Snapshot::visible);
        if (found.isEmpty()) {
            return noSuchSnapshot(state, volume);
        }
        Snapshot snapshot = found.get();
        Protection next = command.protection();
        if (snapshot.protection().isLocked(command.atMs())
                && next.lockedUntilMs() < snapshot.protection().lockedUntilMs()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.SNAPSHOT_PROTECTED,
                    locked(volume, snapshot) + "; nobody can end that earlier",
                    "wait until then; a later date can be set");
        }
        Optional<MetaTransition> tooLong =
                ProjectChanges.lockTooLong(
                        state,
                        image.project(volume.project()),
                        next.lockedUntilMs(),
                        command.atMs());
        if (tooLong.isPresent() && next.lockedUntilMs() > snapshot.protection().lockedUntilMs()) {
            return tooLong.get();
        }
        return next.equals(snapshot.protection())
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(
                        state, ImageEdit.put(image, volume.withSnapshot(snapshot.with(next))));
    }

    /** SNAPSHOT_PROTECTED if the snapshot has to stay at that time. */
    static Optional<MetaTransition> kept(
            MetaState state, Volume volume, Snapshot snapshot, long nowMs) {
        if (!snapshot.visible() || !snapshot.protection().holds(nowMs)) {
            return Optional.empty();
        }
        return Optional.of(
                snapshot.protection().isLocked(nowMs)
                        ? MetaTransition.refuse(
                                state,
                                ErrorCode.SNAPSHOT_PROTECTED,
                                locked(volume, snapshot),
                                "repeat the command after that")
                        : MetaTransition.refuse(
                                state,
                                ErrorCode.SNAPSHOT_PROTECTED,
                                "snapshot " + name(volume, snapshot) + " is protected",
                                "mirach snapshot protect " + name(volume, snapshot) + " --off"));
    }

    /** TOO_MANY_SNAPSHOTS if no further one fits. */
    static Optional<MetaTransition> tooMany(MetaState state, Volume volume) {
        int count = volume.snapshots().size();
        if (count < Snapshot.MAX_PER_VOLUME) {
            return Optional.empty();
        }
        String detail =
                "volume "
                        + volume.name()
                        + " has "
                        + count
                        + " layers of snapshots, the most that there may be";
        long forClones =
                state.image()
                        .orElseThrow()
                        .clonesOf(volume.id())
                        .map(clone -> clone.origin().orElseThrow().snapshot())
                        .distinct()
                        .filter(id -> volume.snapshot(id).filter(Snapshot::visible).isEmpty())
                        .count();
        return Optional.of(
                forClones == 0
                        ? MetaTransition.refuse(state, ErrorCode.TOO_MANY_SNAPSHOTS, detail)
                        : MetaTransition.refuse(
                                state,
                                ErrorCode.TOO_MANY_SNAPSHOTS,
                                detail + "; " + forClones + " are not listed, and stay for clones",
                                "flatten clones or delete them permanently; many clones of one snapshot need only one layer"));
    }

    private static String locked(Volume volume, Snapshot snapshot) {
        return "snapshot "
                + name(volume, snapshot)
                + " is locked until "
                + Instant.ofEpochMilli(snapshot.protection().lockedUntilMs());
    }

    private static String name(Volume volume, Snapshot snapshot) {
        return volume.name() + "@" + snapshot.name();
    }

    /** Why nothing can be done with a snapshot: users do not know of it, or it is being taken. */
    static Optional<MetaTransition> notReady(MetaState state, Volume volume, long id) {
        Optional<Snapshot> snapshot = volume.snapshot(id).filter(Snapshot::visible);
        if (snapshot.isEmpty()) {
            return Optional.of(noSuchSnapshot(state, volume));
        }
        return snapshot.get().state() == Snapshot.State.SEALING
                ? Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.SNAPSHOT_NOT_READY,
                                "snapshot "
                                        + name(volume, snapshot.get())
                                        + " is still being taken"))
                : Optional.empty();
    }

    private static MetaTransition noSuchSnapshot(MetaState state, Volume volume) {
        return MetaTransition.refuse(
                state,
                ErrorCode.NO_SUCH_SNAPSHOT,
                "volume " + volume.name() + " has no such snapshot any longer",
                "mirach snapshot ls " + volume.name());
    }
}
