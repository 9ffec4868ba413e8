package io.mirach.server.simulation.backup;

import io.mirach.backup.format.ChainNames;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.simulation.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** What goes wrong with the store, the workers and whole clusters. */
final class Faults {
    // Longer than the longest pause between two tries of a job.
    private static final long CALM_NANOS = 65 * World.SECOND;

    private record Earlier(Site.Saved saved, List<Disk> disks, long atMs) {}

    private final Stage stage;
    private final World world;
    private final Ledger ledger;
    private final Map<Site, Earlier> earlier = new HashMap<>();

    Faults(Stage stage) {
        this.stage = stage;
        this.world = stage.world;
        this.ledger = stage.ledger;
    }

    void cutOffStore(Site site) {
        stage.tries(
                "store outage",
                site,
                () -> stage.hostsOf(site).forEach(host -> host.reachesStore = false));
    }

    void cutOffJobs(Site site) {
        stage.tries(
                "cut jobs off",
                site,
                () ->
                        stage.hostsOf(site)
                                .forEach(host -> host.failAfter(world.random().nextInt(1, 12))));
    }

    void damage(Taken backup) {
        UUID chain = backup.id.chain();
        String name =
                world.chance(0.3)
                        ? new ChainNames(chain).manifest(backup.id.number())
                        : world.oneOf(ledger.bucket.namesOf(chain));
        Bucket.Damage damage = world.oneOf(List.of(Bucket.Damage.values()));
        // The end of a record's name depends on a random key, and differs between runs.
        stage.tries(
                "damage",
                name.replaceFirst("-\\p{XDigit}{32}$", "") + " " + damage,
                () -> ledger.bucket.damaged.put(name, damage));
    }

    /** Ends all faults but the damage. */
    void repair() {
        if (!stage.sites.stream().allMatch(stage::isHealthy)) {
            world.trace("repairs workers and links");
            stage.officer.distribute();
            for (WorkerHost host : stage.hosts) {
                host.reachesStore = true;
                host.failAfter(0);
                host.start();
            }
        }
    }

    /** Ends all faults, and gives the workers time for all that is due. */
    void calm() {
        world.trace("calm");
        repair();
        ledger.bucket.damaged.clear();
        world.pause(CALM_NANOS);
        ledger.disks.forEach(disk -> disk.reported = true);
    }

    /** Takes snapshots of a site's machines, or sets them back to those. */
    void saveOrRevert(Site site) {
        Earlier then = earlier.remove(site);
        if (then == null) {
            world.trace("saves " + site);
            earlier.put(
                    site, new Earlier(site.save(), ledger.disksOf(site), Scheduler.wallTimeMs()));
            return;
        }
        restart(
                "revert",
                site,
                () -> {
                    site.revertTo(then.saved());
                    for (Disk disk : ledger.disks) {
                        if (disk.site.equals(site) && disk.goneAtMs >= then.atMs()) {
                            disk.end();
                            disk.revertedAtMs = Scheduler.wallTimeMs();
                        }
                    }
                    for (Disk disk : then.disks()) {
                        if (site.reports().chains().stream()
                                .noneMatch(chain -> chain.volumeId() == disk.id.value())) {
                            // Nothing ties it to the backups that were made since.
                            ledger.opened(site, disk.id, Optional.empty());
                            continue;
                        }
                        disk.goneAtMs = Long.MAX_VALUE;
                        disk.failedBack = false;
                        disk.rename(disk.nameAt(then.atMs()));
                        disk.content = site.content(disk.id);
                    }
                    if (world.chance(0.3)) {
                        stage.tries("recover", site + ", from that older state", site::recover);
                    }
                });
        if (stage.officer.retiredAtMs >= then.atMs()) {
            repair();
            stage.officer.checkAgain(site);
        }
    }

    void recover(Site site) {
        restart("recover", site, () -> Recoveries.keepingOnlyCopies(ledger, site, site::recover));
    }

    /** Workers keep running. The operator accepts what is left, and ends the recovery. */
    void recoverGroup(Site site) {
        Site.Loss loss = world.oneOf(List.of(Site.Loss.values()));
        stage.run(
                "recover group",
                site + ", losing " + loss,
                () -> true,
                () -> {
                    Recoveries.keepingOnlyCopies(ledger, site, () -> site.recoverGroup(loss));
                    ledger.disksOf(site).forEach(disk -> disk.goBackTo(site.content(disk.id)));
                    world.pause(world.oneOf(List.of(2, 1500)) * World.MS);
                    site.endGroupRecovery();
                });
    }

    private void restart(String kind, Site site, Runnable meanwhile) {
        stage.hostsOf(site).forEach(WorkerHost::stop);
        world.pause(World.SECOND);
        stage.run(kind, site, () -> true, meanwhile);
        stage.hostsOf(site).forEach(WorkerHost::start);
    }
}
