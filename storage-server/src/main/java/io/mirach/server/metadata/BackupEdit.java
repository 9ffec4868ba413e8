package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Edit;
import io.mirach.server.metadata.backup.Holds;
import java.util.List;
import java.util.Optional;

/** Lets changes of backups change volumes, by the transitions of the other commands. */
final class BackupEdit extends Edit {
    // A snapshot that is released then stays as its user's: no store may have its content.
    private final boolean keepsSnapshots;
    private MetaState state;

    BackupEdit(MetaState state) {
        this(state, false);
    }

    private BackupEdit(MetaState state, boolean keepsSnapshots) {
        super(state.backups());
        this.keepsSnapshots = keepsSnapshots;
        this.state = state;
    }

    /** What a command came to once the {@link Holds} have seen it. */
    static MetaTransition held(MetaCommand command, MetaState before, MetaTransition made) {
        // These have seen to it themselves, or must not be refused.
        if (command instanceof BackupCommand
                || command instanceof CheckedOrder
                || command instanceof RecoveryCommand
                || command instanceof DoubtCommand.TakeStockAndMark
                || before.backups().nextId() == Backups.NONE.nextId()
                || made.next().version() == before.version()
                || made.reply().code() != ErrorCode.OK) {
            return made;
        }
        BackupEdit edit =
                new BackupEdit(
                        made.next(), command instanceof Guarded guarded && guarded.recovers());
        try {
            Holds.after(before.image().orElseThrow(), edit);
            return edit.done(made.reply().id());
        } catch (MirachException e) {
            return MetaTransition.refuse(before, e.code(), e.getMessage(), e.remedy());
        }
    }

    MetaTransition done(long id) {
        return new MetaTransition(state.with(backups()), MetaReply.ok(state.version(), id));
    }

    private long take(MetaTransition made) {
        long id = made.reply().orThrowUnlogged().id();
        state = made.next();
        return id;
    }

    @Override
    protected boolean tries(Runnable change) {
        MetaState before = state;
        boolean done = super.tries(change);
        if (!done) {
            state = before;
        }
        return done;
    }

    @Override
    protected ClusterImage image() {
        return state.image().orElseThrow();
    }

    @Override
    protected int level() {
        return state.level().inForce();
    }

    @Override
    protected Optional<Long> auditRecord() {
        return state.security().map(secured -> state.audit().newest() + 1);
    }

    @Override
    protected VolumeId create(SavedVolume volume, BackupChange.Target target, long atMs) {
        return new VolumeId(
                take(
                        new VolumeCommand.CreateVolume(
                                        volume.name(),
                                        volume.sizeBytes(),
                                        Volume.DEFAULT_EXTENT_BYTES,
                                        target.slots(),
                                        atMs,
                                        VolumeKey.replace(volume.options(), target.key()),
                                        volume.labels(),
                                        Optional.empty())
                                .apply(state, image())));
    }

    @Override
    protected void put(Volume volume) {
        take(MetaTransition.to(state, ImageEdit.put(image(), volume)));
    }

    @Override
    protected void resize(VolumeId volume, long sizeBytes) {
        take(new VolumeCommand.ResizeVolume(volume, sizeBytes, true, false).apply(state, image()));
    }

    @Override
    protected void delete(VolumeId volume) {
        take(new VolumeCommand.DeleteVolumeAndSnapshots(volume, 0).apply(state, image()));
    }

    @Override
    protected void requireUnused(VolumeId volume) {
        VolumeChanges.inUse(state, image(), image().volumes().get(volume)).ifPresent(this::take);
    }

    @Override
    protected void fence(VolumeId volume) {
        for (Attachment held : image().accessTo(volume).held().toList()) {
            take(new AccessCommand.Release(volume, held.epoch()).apply(state, image()));
        }
        VolumeAccess left = image().accessTo(volume);
        if (left.reservations().isPresent()) {
            take(
                    MetaTransition.to(
                            state,
                            ImageEdit.put(image(), left.withReservations(Optional.empty()))));
        }
    }

    @Override
    protected void takeSnapshots(List<VolumeId> volumes, String name, long atMs) {
        // A set makes writers wait for its seals.
        take(
                volumes.size() == 1
                        ? SnapshotChanges.create(
                                state,
                                image(),
                                new SnapshotCommand.CreateSnapshot(
                                        volumes.get(0), name, atMs, false))
                        : SnapshotChanges.createSet(
                                state,
                                image(),
                                new SnapshotCommand.CreateSnapshotSet(
                                        volumes.stream()
                                                .map(
                                                        id ->
                                                                new SnapshotCommand.NewSnapshot(
                                                                        id, name))
                                                .toList(),
                                        atMs)));
    }

    @Override
    protected void rollBack(VolumeId volume, long snapshot, Optional<String> keepAs, long atMs) {
        take(
                SnapshotChanges.rollBack(
                        state,
                        image(),
                        new SnapshotCommand.RollBack(volume, snapshot, keepAs, atMs)));
    }

    @Override
    protected void dropSnapshot(VolumeId id, long snapshot) {
        take(
                SnapshotChanges.abort(
                        state, image(), new SnapshotCommand.AbortSnapshot(id, snapshot)));
        if (keepsSnapshots) {
            return;
        }
        image().volumes()
                .find(id)
                .ifPresent(
                        volume ->
                                volume.snapshot(snapshot)
                                        .filter(
                                                found ->
                                                        found.state() == Snapshot.State.READY
                                                                && found.protection()
                                                                        .equals(Protection.NONE))
                                        .ifPresent(
                                                found ->
                                                        put(
                                                                volume.withSnapshot(
                                                                        found.in(
                                                                                Snapshot.State
                                                                                        .DROPPED)))));
    }
}
