package io.mirach.server.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.simulation.world.World;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Recoveries in the middle of a backup, and what must hold after any recovery. */
final class Recoveries {
    private record OnlyCopy(VolumeId volume, long id, String name) {}

    private final Stage stage;
    private final World world;
    private final Volumes volumes;
    private final Faults faults;

    Recoveries(Stage stage, Volumes volumes, Faults faults) {
        this.stage = stage;
        this.world = stage.world;
        this.volumes = volumes;
        this.faults = faults;
    }

    /** Runs a recovery, which must keep each snapshot whose content no backup has. */
    static void keepingOnlyCopies(Ledger ledger, Site site, Runnable recovery) {
        List<Content> stored = ledger.promised().stream().map(backup -> backup.content).toList();
        List<OnlyCopy> needed =
                site.image()
                        .volumes()
                        .byNameFrom("")
                        .filter(Volume::exists)
                        .flatMap(
                                volume ->
                                        volume.snapshots().stream()
                                                .filter(
                                                        each ->
                                                                each.state()
                                                                        == Snapshot.State.READY)
                                                .map(
                                                        each ->
                                                                new OnlyCopy(
                                                                        volume.id(),
                                                                        each.id(),
                                                                        volume.name()
                                                                                + "@"
                                                                                + each.name())))
                        .filter(each -> !stored.contains(site.snapshot(each.volume, each.id)))
                        .toList();
        recovery.run();
        for (OnlyCopy copy : needed) {
            Entitlement.require(
                    site.image()
                            .volumes()
                            .find(copy.volume)
                            .flatMap(volume -> volume.snapshot(copy.id))
                            .filter(Snapshot::visible)
                            .isPresent(),
                    "a recovery has deleted the only copy of %s/%s",
                    site,
                    copy.name);
        }
    }

    /** The backup waits for its store, or gets as far as a slow one lets it. */
    void duringBackup(Disk disk) {
        Site site = disk.site;
        ChainView chain = stage.chainOf(disk).orElse(null);
        if (chain == null) {
            return;
        }
        volumes.write(disk);
        if (world.chance(0.5)) {
            faults.cutOffStore(site);
        }
        stage.hostsOf(site).forEach(host -> host.storeDelayNanos = 100 * World.MS);
        stage.tries("begin backup", disk, () -> site.chains().backUp(chain.id()));
        world.pause(world.random().nextLong(2 * World.SECOND));
        if (world.chance(0.7)) {
            faults.recoverGroup(site);
        } else {
            faults.recover(site);
        }
        stage.hostsOf(site).forEach(host -> host.storeDelayNanos = 0);
    }

    /** Its chain has ended or is frozen, and its cluster may have forgotten the backup itself. */
    void verifyAfterRecovery(Taken backup) {
        Site site = backup.disk.site;
        if (stage.chainOf(backup.disk)
                .filter(live -> live.id().equals(backup.id.chain()))
                .isPresent()) {
            faults.recover(site);
        }
        if (site.reports().chains().stream()
                .noneMatch(chain -> chain.id().equals(backup.id.chain()) && chain.backups() > 0)) {
            return;
        }
        boolean healthy = stage.isHealthy(site);
        Predicate<BackupView> sound = view -> view.verifiedAtMs() > 0 && !view.damaged();
        stage.run(
                "verify after recovery",
                backup,
                () ->
                        healthy
                                && stage.ledger.promised().contains(backup)
                                && !stage.ledger.bucket.hasDamageIn(backup.id.chain()),
                () -> {
                    Chain.Phase before = site.backups().chain(backup.id.chain()).phase();
                    verify(site, backup);
                    // Finding a reversion cancels the verification, so the user repeats it.
                    if (site.backups().chain(backup.id.chain()).phase() != before) {
                        verify(site, backup);
                    }
                    Entitlement.require(
                            stage.ledger.bucket.hasDamageIn(backup.id.chain())
                                    || !stage.ledger.promised().contains(backup)
                                    || site.chains()
                                            .backupsOf(backup.id.chain())
                                            .filter(view -> view.number() == backup.id.number())
                                            .anyMatch(sound),
                            "not verified: %s",
                            backup);
                });
    }

    private void verify(Site site, Taken backup) {
        site.chains().verify(backup.id);
        stage.await(site, () -> !site.reports().chain(backup.id.chain()).upkeep());
    }

    private static Disk firstBackedUp(Stage stage, Volumes volumes) {
        Site site = stage.sites.get(0);
        stage.hostsOf(site).forEach(WorkerHost::start);
        site.chains().addStore(new AddStoreRequest(Stage.STORE, "/" + Stage.STORE));
        volumes.addPolicy(site);
        stage.officer.create(site);
        volumes.create(site);
        Disk disk = stage.ledger.disks.get(0);
        assertThat(volumes.backUp(disk)).isPresent();
        return disk;
    }

    /** The reverted cluster has begun a backup with the number of the one that it forgot. */
    static void aRestoreDoesNotPassOverAForgottenBackup(World world, Path folder) {
        Stage stage = new Stage(world, folder, new HashMap<>());
        Volumes volumes = new Volumes(stage);
        Disk disk = firstBackedUp(stage, volumes);
        Site site = disk.site;
        Site.Saved earlier = site.save();
        Taken forgotten = volumes.backUp(disk).orElseThrow();
        site.revertTo(earlier);
        requireNoticed(stage, forgotten);
    }

    /** The log knows no backup of the newest chain, but some of an earlier one. */
    static void aRestoreDoesNotPassOverAForgottenFirstBackup(World world, Path folder) {
        Stage stage = new Stage(world, folder, new HashMap<>());
        Volumes volumes = new Volumes(stage);
        Disk disk = firstBackedUp(stage, volumes);
        Site site = disk.site;
        volumes.write(disk);
        volumes.schedule(disk, true);
        Site.Saved earlier = site.save();
        Taken forgotten = volumes.backUp(disk).orElseThrow();
        site.revertTo(earlier);
        requireNoticed(stage, forgotten);
    }

    /** Restores before a worker has reported the backup. */
    private static void requireNoticed(Stage stage, Taken forgotten) {
        Site site = forgotten.disk.site;
        CompletableFuture<JobReport> held = new CompletableFuture<>();
        for (WorkerHost host : stage.hostsOf(site)) {
            host.pausesAt =
                    report ->
                            report.step().orElse(null) instanceof JobStep.Unexpected
                                    && held.complete(report);
        }
        site.chains().backUp(forgotten.id.chain());
        stage.await(site, held::isDone);

        assertThatThrownBy(() -> restore(site, forgotten.disk.name(), Optional.empty()))
                .hasMessageContaining("that this cluster does not remember")
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.remedy()).contains(forgotten.id.chain().toString()));
        assertThat(
                        restore(
                                site,
                                forgotten.id.chain().toString(),
                                Optional.of(forgotten.id.number())))
                .isEqualTo(forgotten.id);
        stage.hosts.forEach(WorkerHost::stop);
        stage.world.pause(World.SECOND);
    }

    private static BackupId restore(Site site, String source, Optional<Long> number) {
        return site.restores()
                .restore(
                        new BackupRestoreRequest(
                                Stage.STORE,
                                source,
                                Optional.empty(),
                                number,
                                Optional.of("copy"),
                                Optional.empty()))
                .backup();
    }

    /** No seed lasts a day. */
    static void aForgottenBackupIsVerifiedDaily(World world, Path folder) {
        Stage stage = new Stage(world, folder, new HashMap<>());
        Volumes volumes = new Volumes(stage);
        Disk disk = firstBackedUp(stage, volumes);
        Site site = disk.site;
        Site.Saved survivor = site.save();
        BackupId forgotten = volumes.backUp(disk).orElseThrow().id;

        stage.hosts.forEach(WorkerHost::stop);
        world.pause(25 * 3600 * World.SECOND);
        site.revertTo(survivor);
        site.recover();
        stage.ledger.bucket.namesOf(forgotten.chain()).stream()
                .filter(name -> name.contains("/data/"))
                .forEach(stage.ledger.bucket.intact()::delete);
        stage.hostsOf(site).forEach(WorkerHost::start);

        stage.await(site, () -> !site.reports().chain(forgotten.chain()).upkeep());
        ChainView frozen = site.reports().chain(forgotten.chain());
        Entitlement.require(
                frozen.damaged().contains(forgotten.number()), "damage unnoticed: %s", frozen);
        stage.hosts.forEach(WorkerHost::stop);
        world.pause(World.SECOND);
    }
}
