package io.mirach.server.admin.backup;

import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Problems;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeName;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.FollowerChanges;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Restores, and what standbys share with them. */
public final class FollowerAdmin {
    static final long SEAL_MS = 10_000;

    private final BackupDesk desk;
    private final Function<String, List<PlacementGroupId>> slots;

    /**
     * @param slots for a new volume, by its pool
     */
    public FollowerAdmin(BackupDesk desk, Function<String, List<PlacementGroupId>> slots) {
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
        Optional<Chain> own = ownChain(request, tenant.isPresent());
        if (tenant.isPresent() && own.isEmpty()) {
            throw Backups.missing("such backup of '" + request.source() + "'", "mirach backup ls");
        }
        Backup backup;
        try {
            backup =
                    desk.ask(
                            new BackupJob.Find(
                                    desk.backups().store(request.store()),
                                    own.map(chain -> chain.id().toString())
                                            .orElse(request.source()),
                                    request.atMs(),
                                    own.flatMap(chain -> number(chain, request))
                                            .or(request::number),
                                    Set.of()),
                            Backup.class);
        } catch (MirachException e) {
            throw tenant.isEmpty() ? e : Problems.thrown(desk.reports().told(Problems.of(e)));
        }
        Follower follower =
                follow(
                        request.store(),
                        false,
                        List.of(
                                target(
                                        backup,
                                        Optional.empty(),
                                        request.name().orElse(backup.volume().name()),
                                        tenant.or(request::project),
                                        request.pool())));
        return desk.reports().restore(follower);
    }

    /**
     * The chain that is meant, if this cluster can tell. A chain that has ended may go on in
     * another cluster, so the store is asked then; but a tenant gets nothing of other clusters,
     * whose projects may have the same names.
     */
    private Optional<Chain> ownChain(BackupRestoreRequest request, boolean tenant) {
        return desk.reports()
                .visibleChains()
                .filter(chain -> chain.store().equals(request.store()))
                .filter(
                        chain ->
                                chain.id().toString().equals(request.source())
                                        || (chain.name().equals(request.source())
                                                && (tenant
                                                        || (chain.phase() == Chain.Phase.SCHEDULED
                                                                && chain.split().isEmpty()))))
                .sorted(
                        Comparator.comparing(
                                        (Chain chain) -> chain.phase() == Chain.Phase.SCHEDULED)
                                .thenComparing(chain -> chain.terms().begunAtMs())
                                .reversed())
                .filter(chain -> hasBackup(chain, request.atMs().orElse(Long.MAX_VALUE)))
                .findFirst();
    }

    private boolean hasBackup(Chain chain, long untilMs) {
        return chain.kept().stream().anyMatch(kept -> kept.takenAtMs() <= untilMs)
                || (chain.terms().begunAtMs() <= untilMs
                        && desk.backupsOf(chain).stream()
                                .anyMatch(stored -> stored.takenAtMs() <= untilMs));
    }

    /** By the log, so that a store that has lost the backup cannot pass off an older one. */
    private static Optional<Long> number(Chain chain, BackupRestoreRequest request) {
        if (chain.phase() == Chain.Phase.FROZEN) {
            return Optional.empty();
        }
        return request.number()
                .map(chain::backup)
                .or(
                        () ->
                                chain.kept().stream()
                                        .filter(
                                                kept ->
                                                        kept.takenAtMs()
                                                                <= request.atMs()
                                                                        .orElse(Long.MAX_VALUE))
                                        .reduce((older, newer) -> newer))
                .map(Chain.Kept::number);
    }

    public void cancelRestore(long volume) {
        desk.change(new BackupChange.StopFollowing(desk.reports().restoring(volume).id()));
    }

    public StandbyAdmin standbys() {
        return new StandbyAdmin(desk, this);
    }

    BackupChange.Target target(
            Backup backup,
            Optional<VolumeId> existing,
            String name,
            Optional<String> project,
            Optional<String> pool) {
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "'" + name + "' is too long for a volume's name");
        }
        return new BackupChange.Target(
                backup,
                existing,
                name,
                project.orElse(backup.volume().labels().project()),
                existing.isPresent()
                        ? List.of()
                        : slots.apply(
                                poolFor(
                                        backup.volume(),
                                        pool,
                                        Layout.of(desk.leader().readyImage()))));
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

    Follower follow(String store, boolean standby, List<BackupChange.Target> targets) {
        // A volume that fails back may just take a snapshot for its own chain.
        List<VolumeId> existing =
                targets.stream().flatMap(target -> target.existing().stream()).toList();
        desk.leader().settled(image -> FollowerChanges.isSettled(image, existing), SEAL_MS);
        long id =
                desk.change(new BackupChange.Follow(store, standby, targets, desk.time().nowMs()));
        return desk.backups().follower(id);
    }
}
