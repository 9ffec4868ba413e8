package io.mirach.server.admin.backup;

import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Stripes;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeName;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.volume.NewSlots;
import io.mirach.server.admin.volume.SealTurns;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.FollowerChanges;
import io.mirach.server.metadata.backup.GroupInstant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Restores, and what standbys share with them. */
public final class FollowerAdmin {
    static final long SEAL_MS = 10_000;

    private final BackupDesk desk;
    private final Function<NewSlots.Request, List<PlacementGroupId>> slots;
    private final Function<String, Optional<VolumeKey>> keys;

    /**
     * @param slots for a new volume
     * @param keys for a new volume, by its project
     */
    public FollowerAdmin(
            BackupDesk desk,
            Function<NewSlots.Request, List<PlacementGroupId>> slots,
            Function<String, Optional<VolumeKey>> keys) {
        this.keys = keys;
        this.desk = desk;
        this.slots = slots;
    }

    public RestoreView restore(BackupRestoreRequest request) {
        Optional<String> tenant = desk.leader().caller().tenant();
        if (tenant.isPresent()
                && request.project().isPresent()
                && !request.project().equals(tenant)) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PROJECT,
                    "there is no project '" + request.project().get() + "'");
        }
        Choosing choosing = new Choosing(desk, request.store());
        Chosen chosen = choosing.choose(request.source(), request.atMs(), request.number());
        Backup backup = chosen.backup();
        String name =
                backup.id().chain().toString().equals(request.source())
                        ? backup.volume().name()
                        : request.source();
        BackupChange.Target target =
                target(
                        backup,
                        Optional.empty(),
                        request.name().orElse(name),
                        tenant.or(request::project),
                        request.pool(),
                        request.unencrypted());
        var restore =
                new BackupChange.Follow(
                        request.store(), false, List.of(target), desk.time().nowMs());
        long id = desk.change(request.alone() ? restore : inStep(restore, tenant));
        return desk.reports().restore(desk.backups().follower(id)).with(choosing.shown(chosen));
    }

    /** Below level 7 only the leader checks, so concurrent requests can slip through. */
    private BackupChange inStep(BackupChange.Follow restore, Optional<String> tenant) {
        if (desk.leader().level().inForce() >= ClusterLevel.SAFE_DEFAULTS) {
            return new BackupChange.RestoreInStep(restore, tenant);
        }
        new GroupInstant(desk.backups(), desk.leader().wholeImage(), tenant)
                .require(restore.targets().get(0).backup());
        return restore;
    }

    public void cancelRestore(long volume) {
        Follower restore = desk.reports().restoring(volume);
        desk.markIfSuspended(restore);
        desk.change(new BackupChange.StopFollowing(restore.id()));
    }

    public StandbyAdmin standbys() {
        return new StandbyAdmin(desk, this);
    }

    BackupChange.Target target(
            Backup backup,
            Optional<VolumeId> existing,
            String name,
            Optional<String> project,
            Optional<String> pool,
            boolean unencrypted) {
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "'" + name + "' is too long for a volume's name");
        }
        String into = project.orElse(backup.volume().labels().project());
        Optional<VolumeKey> key = existing.isPresent() ? Optional.empty() : keys.apply(into);
        boolean encrypts =
                existing.flatMap(desk.leader().wholeImage().volumes()::find)
                        .flatMap(VolumeKey::of)
                        .or(() -> key)
                        .isPresent();
        if (backup.volume().encrypted().isPresent() && !encrypts && !unencrypted) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume "
                                    + backup.volume().name()
                                    + " was encrypted, and its copy in project "
                                    + into
                                    + " would not be")
                    .withRemedy("name an encrypted project with --project, or add --unencrypted");
        }
        return new BackupChange.Target(
                backup,
                existing,
                name,
                into,
                existing.isPresent()
                        ? List.of()
                        : slots.apply(
                                new NewSlots.Request(
                                        name,
                                        poolFor(
                                                backup.volume(),
                                                pool,
                                                Layout.of(desk.leader().readyImage())),
                                        backup.volume().sizeBytes(),
                                        Stripes.AUTO,
                                        Optional.empty())),
                key);
    }

    /** Never falls back to the default pool, which may protect the volume less. */
    static String poolFor(SavedVolume saved, Optional<String> asked, Layout layout) {
        String pool = asked.or(saved::pool).orElse(Pool.DEFAULT);
        if (asked.isEmpty() && layout.pool(pool).isEmpty()) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_POOL,
                            "volume %s was in pool '%s', which this cluster does not have"
                                    .formatted(saved.name(), pool))
                    .withRemedy("make it with 'mirach pool create', or name another with --pool");
        }
        return pool;
    }

    Follower follow(String store, List<BackupChange.Target> targets) {
        // A volume that fails back may just take a snapshot for its own chain.
        List<VolumeId> existing =
                targets.stream().flatMap(target -> target.existing().stream()).toList();
        desk.leader().settled(image -> FollowerChanges.isSettled(image, existing), SEAL_MS);
        long id =
                SealTurns.take(
                        desk.leader(),
                        existing,
                        any ->
                                desk.change(
                                        new BackupChange.Follow(
                                                store, true, targets, desk.time().nowMs())));
        return desk.backups().follower(id);
    }
}
