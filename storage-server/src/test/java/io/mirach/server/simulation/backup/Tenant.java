package io.mirach.server.simulation.backup;

import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.CloneSettings;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.ReplayOnly;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Uses the snapshots of backups as its own, and must stay within its project's quotas. */
final class Tenant {
    private static final String PROJECT = VolumeLabels.DEFAULT_PROJECT;
    private static final String OWN = "own-";
    private static final long MAX_TRASH_BYTES = 1 << 20;

    private final Stage stage;
    private final World world;
    private final Volumes volumes;
    private final long maxSnapshots;

    Tenant(Stage stage, Volumes volumes) {
        this.stage = stage;
        this.world = stage.world;
        this.volumes = volumes;
        // With the lower quota, the snapshots of backups leave no space for new ones.
        this.maxSnapshots = world.chance(0.6) ? 1 : 6;
    }

    void setQuotas(Site site) {
        site.log(
                new ReplayOnly.SetProject(
                        PROJECT,
                        new Project.QuotaChange(
                                Optional.empty(),
                                Optional.empty(),
                                Optional.of(maxSnapshots),
                                Optional.of(MAX_TRASH_BYTES),
                                Optional.empty(),
                                Optional.empty())));
    }

    /** Counts only what a tenant has caused, and without the product's sums. */
    void requireWithinQuotas(Site site) {
        List<Volume> all =
                site.image().volumes().values().stream()
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .toList();
        long snapshots = 0;
        long restorableBytes = 0;
        long trashBytes = 0;
        for (Volume volume : all) {
            if (volume.lifecycle().trashed().filter(trashed -> trashed.keepMs() > 0).isPresent()) {
                restorableBytes += volume.sizeBytes();
            } else if (!volume.exists()) {
                trashBytes += volume.sizeBytes();
            }
            for (Snapshot snapshot : volume.snapshots()) {
                if (snapshot.visible()) {
                    snapshots += volume.exists() && (isOwn(snapshot) || isKept(snapshot)) ? 1 : 0;
                } else if (all.stream()
                        .flatMap(clone -> clone.origin().stream())
                        .anyMatch(origin -> origin.snapshot() == snapshot.id())) {
                    trashBytes += snapshot.sizeBytes();
                }
            }
        }
        Entitlement.require(
                snapshots <= maxSnapshots, "over quota: %s keeps %s snapshots", site, snapshots);
        Entitlement.require(
                restorableBytes <= MAX_TRASH_BYTES && trashBytes <= MAX_TRASH_BYTES,
                "over quota: %s keeps %s bytes of restorable volumes, and %s of other trash",
                site,
                restorableBytes,
                trashBytes);
    }

    private static boolean isOwn(Snapshot snapshot) {
        return snapshot.name().startsWith(OWN);
    }

    private static boolean isKept(Snapshot snapshot) {
        return snapshot.protection().untilTakenAway();
    }

    /** A few changes, and then one that makes the volume's backups release their snapshot. */
    void act(Disk disk) {
        List<Consumer<Disk>> changes =
                List.of(
                        this::protect,
                        this::protect,
                        this::clone,
                        this::clone,
                        this::takeSnapshot,
                        this::deleteSnapshot,
                        this::deleteOther);
        if (stage.chainOf(disk).isEmpty()) {
            volumes.tag(disk, true);
        }
        // The few draws below would hardly ever reach the higher quota.
        if (maxSnapshots > 1) {
            takeSnapshot(disk);
        }
        for (int i = world.random().nextInt(1, 4); i > 0; i--) {
            world.oneOf(changes).accept(disk);
        }
        if (world.chance(0.15)) {
            if (trash(disk.site, volumeOf(disk))) {
                disk.end();
            }
        } else if (world.chance(0.4)) {
            volumes.tag(disk, false);
        } else {
            volumes.backUp(disk);
        }
    }

    private static Volume volumeOf(Disk disk) {
        return disk.site.image().volumes().get(disk.id);
    }

    private boolean order(String kind, Site site, String details, MetaCommand command) {
        return stage.tries(kind, site + "/" + details, () -> site.order(command));
    }

    private void withSnapshot(
            String kind,
            Disk disk,
            Predicate<Snapshot> which,
            Function<Snapshot, MetaCommand> change) {
        stage.anyOf(
                        volumeOf(disk).snapshots().stream()
                                .filter(Snapshot::visible)
                                .filter(which)
                                .toList())
                .ifPresent(
                        snapshot ->
                                order(
                                        kind,
                                        disk.site,
                                        disk.name() + "@" + snapshot.name(),
                                        change.apply(snapshot)));
    }

    private static MetaCommand protection(Disk disk, Snapshot snapshot, boolean on) {
        return new SnapshotCommand.ProtectSnapshot(
                disk.id, snapshot.id(), new Protection(on, 0), Scheduler.wallTimeMs());
    }

    /** Not one that a recovery or a failback has left: those may exceed the quota already. */
    private void protect(Disk disk) {
        withSnapshot(
                "protect",
                disk,
                snapshot ->
                        !disk.site.recoveredSnapshots.contains(snapshot.id())
                                && !snapshot.name().startsWith("before-failback-"),
                snapshot -> protection(disk, snapshot, true));
    }

    private void clone(Disk disk) {
        withSnapshot(
                "clone",
                disk,
                any -> true,
                snapshot ->
                        new VolumeCommand.CloneVolume(
                                disk.id,
                                snapshot.id(),
                                false,
                                "clone-" + stage.nextNumber(),
                                snapshot.sizeBytes(),
                                Scheduler.wallTimeMs(),
                                Optional.of(
                                        new CloneSettings(
                                                Optional.of(new VolumeLabels(PROJECT, Map.of())),
                                                Optional.empty(),
                                                Optional.empty()))));
    }

    private void takeSnapshot(Disk disk) {
        String name = OWN + stage.nextNumber();
        order(
                "take snapshot",
                disk.site,
                disk.name() + "@" + name,
                new SnapshotCommand.CreateSnapshot(disk.id, name, Scheduler.wallTimeMs(), false));
    }

    private void deleteSnapshot(Disk disk) {
        withSnapshot("protect", disk, Tenant::isKept, each -> protection(disk, each, false));
        withSnapshot(
                "delete snapshot",
                disk,
                any -> true,
                snapshot ->
                        new SnapshotCommand.DeleteSnapshotDeferred(
                                disk.id, snapshot.id(), Scheduler.wallTimeMs()));
    }

    /** Trashes a clone, or purges a volume. */
    private void deleteOther(Disk disk) {
        Site site = disk.site;
        stage.anyOf(
                        site.image()
                                .volumes()
                                .byNameFrom("")
                                .filter(each -> !each.exists() || each.origin().isPresent())
                                .filter(each -> stage.ledger.disk(site, each.id()).isEmpty())
                                .toList())
                .ifPresent(
                        volume ->
                                volume.lifecycle()
                                        .trashed()
                                        .ifPresentOrElse(
                                                trashed ->
                                                        order(
                                                                "delete",
                                                                site,
                                                                volume.name(),
                                                                new VolumeCommand.PurgeVolume(
                                                                        volume.id(),
                                                                        trashed.atMs())),
                                                () -> trash(site, volume)));
    }

    private boolean trash(Site site, Volume volume) {
        return order(
                "trash",
                site,
                volume.name(),
                new VolumeCommand.TrashVolumeDeferred(
                        volume.id(), true, Scheduler.wallTimeMs(), 3_600_000));
    }
}
