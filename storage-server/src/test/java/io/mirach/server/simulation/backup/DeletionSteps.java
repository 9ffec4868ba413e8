package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.PromoteRequest;
import io.mirach.model.Volume;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Optional;

/** A volume is deleted under policies that may expire its backups, and second mishaps follow. */
record DeletionSteps(
        Stage stage, Volumes volumes, RetentionSteps retention, Standbys standbys, Faults faults) {
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    /** Comes last, since days pass and clocks go wrong. */
    void run(Site site) {
        World world = stage.world;
        retention.keepDeletedMs =
                () ->
                        Optional.of(world.oneOf(List.of(10_000L, 10_000L, HOUR, 3 * DAY)))
                                .filter(any -> world.chance(0.9));
        retention.addPolicies(site);
        Disk disk = volumes.create(site, "doomed");
        retention.retag(disk, world.chance(0.6) ? "gold" : "tin");
        retention.backUp(disk);
        if (world.chance(0.25)) {
            standbys.create(disk);
        }
        stage.hostsOf(stage.other(site)).forEach(WorkerHost::stop);
        for (int i = world.random().nextInt(3); i > 0 && disk.exists(); i--) {
            switch (world.random().nextInt(6)) {
                case 0 -> faults.saveOrRevert(site);
                case 1 -> volumes.rename(disk);
                case 2, 3 -> retention.retag(disk, "tin");
                default -> retention.change(disk);
            }
            if (disk.exists() && world.chance(0.7)) {
                retention.backUp(disk);
            }
        }
        delete(disk);
        for (int i = world.random().nextInt(3, 8); i > 0; i--) {
            mishap(disk);
        }
        if (world.chance(0.8)) {
            purge(disk);
        }
        pass(site, MINUTE);
        pass(site, world.oneOf(List.of(2 * HOUR, 2 * DAY, 70 * DAY, 70 * DAY)));
        if (stage.ledger.all().stream().anyMatch(backup -> backup.disk.equals(disk))
                && site.backups().chainsOf(disk.id).stream()
                        .allMatch(chain -> chain.phase() == Chain.Phase.REMOVING)) {
            stage.count("expire deleted");
        }
        stage.hosts.forEach(WorkerHost::start);
        // It must open with the bytes that it holds, even if its chain has expired.
        standbys.of(disk)
                .ifPresent(
                        standby ->
                                standbys.promote(
                                        stage.other(site),
                                        standby,
                                        new PromoteRequest(true, false),
                                        false));
    }

    private void mishap(Disk disk) {
        World world = stage.world;
        Site site = disk.site;
        switch (world.random().nextInt(14)) {
            case 0, 1 -> bringBack(disk);
            case 2, 12, 13 ->
                    stage.tries(
                            "reuse name",
                            disk,
                            () -> retention.retag(volumes.create(site, disk.name()), "tin"));
            case 3, 4 -> stage.tries("set policies", site, () -> retention.addPolicies(site));
            case 5 -> retention.removePolicy(site);
            case 6, 7 ->
                    retention.withWrongClocks(
                            site,
                            () -> world.pause(12 * World.SECOND),
                            () -> world.pause(World.SECOND));
            case 8 -> faults.recover(site);
            case 9 -> faults.saveOrRevert(site);
            case 10 -> purge(disk);
            default -> pass(site, world.oneOf(List.of(2 * MINUTE, 2 * HOUR, 2 * DAY)));
        }
    }

    private void delete(Disk disk) {
        if (stage.world.chance(0.4)) {
            volumes.delete(disk);
            return;
        }
        stage.tries(
                "trash",
                disk,
                () -> {
                    disk.site.log(
                            new VolumeCommand.TrashVolume(
                                    disk.id, true, Scheduler.wallTimeMs(), DAY));
                    disk.end();
                });
    }

    private void bringBack(Disk disk) {
        String name = "back" + stage.nextNumber();
        if (stage.tries(
                "return from trash",
                disk,
                () -> disk.site.log(new VolumeCommand.RestoreVolume(disk.id, name)))) {
            disk.goneAtMs = Long.MAX_VALUE;
            disk.rename(name);
            if (stage.world.chance(0.7)) {
                stage.world.pause(stage.world.oneOf(List.of(World.MS, 4 * World.SECOND)));
                delete(disk);
            }
        }
    }

    private void purge(Disk disk) {
        disk.site
                .image()
                .volumes()
                .find(disk.id)
                .map(Volume::lifecycle)
                .flatMap(lifecycle -> lifecycle.trashed())
                .ifPresent(
                        trashed ->
                                stage.tries(
                                        "purge",
                                        disk,
                                        () ->
                                                disk.site.log(
                                                        new VolumeCommand.PurgeVolume(
                                                                disk.id, trashed.atMs()))));
    }

    private void pass(Site site, long ms) {
        // A reversion may have started them again, and they would back up for all those days.
        stage.hostsOf(stage.other(site)).forEach(WorkerHost::stop);
        retention.skip(site, ms);
        stage.world.pause(3 * World.SECOND);
    }
}
