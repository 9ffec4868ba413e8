package io.mirach.server.metadata.backup;

import io.mirach.model.ClusterImage;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The map and the records of backups while one entry changes them. A MirachException refuses the
 * whole entry. Confined to one thread.
 */
public abstract class Edit {
    private Backups backups;

    protected Edit(Backups backups) {
        this.backups = backups;
    }

    public final Backups backups() {
        return backups;
    }

    protected abstract ClusterImage image();

    /** The feature level in force. */
    protected abstract int level();

    /** The number that this entry's record gets, if there is an audit log. */
    protected abstract Optional<Long> auditRecord();

    protected abstract VolumeId create(SavedVolume volume, BackupChange.Target target, long atMs);

    /** For its settings only. */
    protected abstract void put(Volume volume);

    protected abstract void resize(VolumeId volume, long sizeBytes);

    protected abstract void delete(VolumeId volume);

    protected abstract void requireUnused(VolumeId volume);

    /** Revokes all its attachments, and clears its reservations. */
    protected abstract void fence(VolumeId volume);

    /** Of one instant, whatever the quota. The id of each is its volume's head before. */
    protected abstract void takeSnapshots(List<VolumeId> volumes, String name, long atMs);

    protected abstract void rollBack(
            VolumeId volume, long snapshot, Optional<String> keepAs, long atMs);

    /**
     * Also one that is being taken or has clones. One that somebody has protected stays, as theirs.
     */
    protected abstract void dropSnapshot(VolumeId volume, long snapshot);

    /** All of it, or nothing if it is refused. */
    protected boolean tries(Runnable change) {
        Backups before = backups;
        try {
            change.run();
            return true;
        } catch (MirachException refused) {
            backups = before;
            return false;
        }
    }

    final void set(Backups next) {
        backups = next;
    }

    final long drawId() {
        long id = backups.nextId();
        backups = backups.withNextId(id + 1);
        return id;
    }

    final Volume volume(VolumeId id) {
        return image().volumes()
                .find(id)
                .filter(Volume::exists)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_VOLUME,
                                        "there is no volume " + id + " any longer"));
    }

    /** A name that no snapshot of these volumes has: users must not be able to stop backups. */
    final String snapshotName(String prefix, List<VolumeId> volumes, long atMs) {
        String plain = prefix + SnapshotSchedule.nameAt(atMs);
        return IntStream.iterate(1, n -> n + 1)
                .mapToObj(n -> n == 1 ? plain : plain + "-" + n)
                .filter(
                        name ->
                                volumes.stream()
                                        .allMatch(id -> volume(id).snapshotNamed(name).isEmpty()))
                .findFirst()
                .orElseThrow();
    }

    /** Makes a change of the records, and drops the snapshots that they do not need any more. */
    final void releasing(List<VolumeId> volumes, Runnable change) {
        Backups before = backups;
        change.run();
        for (VolumeId volume : volumes) {
            Set<Long> released = before.held(volume);
            released.removeAll(backups.held(volume));
            released.forEach(snapshot -> dropSnapshot(volume, snapshot));
        }
    }

    final void change(UUID chain, Consumer<Chain.Draft> change) {
        Chain before = backups.chain(chain);
        releasing(List.of(before.volume()), () -> set(backups.with(before.edited(change))));
    }

    static MirachException conflict(String detail, String remedy) {
        return new MirachException(ErrorCode.CONFLICT, detail).withRemedy(remedy);
    }

    static MirachException superseded() {
        return new MirachException(ErrorCode.FENCED, "this attempt is not the present one");
    }
}
