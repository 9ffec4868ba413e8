package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.server.simulation.world.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** One seed: random steps at two sites, and then restores of backups that must still exist. */
public final class BackupScenario {
    /** Counted beside the steps. */
    public static final String EXCUSED =
            "lossless promotions that lost writes of a reverted source";

    private static final int STEPS = 80;
    private static final int LAST_RESTORES = 12;

    private final World world;
    private final Stage stage;
    private final Ledger ledger;
    private final Volumes volumes;
    private final Restores restores;
    private final Standbys standbys;
    private final Faults faults;
    private final Recoveries recoveries;
    private final Tenant tenant;
    private final RetentionSteps retention;
    private final List<Consumer<Site>> steps = new ArrayList<>();
    // Half of the steps stay with the volume of the step before, so that their effects meet.
    private Optional<Disk> recent = Optional.empty();

    /**
     * @param successes counts the steps that Mirach accepts, by their kind
     */
    public BackupScenario(World world, Path folder, Map<String, Integer> successes) {
        this.world = world;
        stage = new Stage(world, folder, successes);
        ledger = stage.ledger;
        volumes = new Volumes(stage);
        restores = new Restores(stage);
        standbys = new Standbys(stage);
        faults = new Faults(stage);
        recoveries = new Recoveries(stage, volumes, faults);
        tenant = new Tenant(stage, volumes);
        retention = new RetentionSteps(stage, volumes);
    }

    public void run() {
        chooseSteps();
        stage.hosts.forEach(WorkerHost::start);
        for (Site site : stage.sites) {
            site.chains().addStore(new AddStoreRequest(Stage.STORE, "/" + Stage.STORE));
            volumes.addPolicy(site);
            tenant.setQuotas(site);
            retention.addPolicies(site);
            // Without a key of its own, the second site takes over the first one's by a promotion.
            if (ledger.disks.isEmpty() || world.chance(0.5)) {
                stage.officer.create(site);
                volumes.create(site);
                volumes.create(site);
            }
        }
        for (int i = 0; i < STEPS; i++) {
            step(world.oneOf(stage.sites));
        }
        faults.calm();
        stage.anyOf(ledger.disks.stream().filter(Disk::exists).toList())
                .ifPresent(retention::changeUnderWrongClocks);
        restoreSome(LAST_RESTORES);
        new DeletionSteps(stage, volumes, retention, standbys, faults).run(stage.sites.get(0));
        restoreSome(2);
        stage.hosts.forEach(WorkerHost::stop);
        world.pause(World.SECOND);
    }

    private void restoreSome(int count) {
        for (int i = 0; i < count; i++) {
            stage.anyOf(ledger.promised())
                    .ifPresent(backup -> restores.byNumber(world.oneOf(stage.sites), backup, true));
        }
    }

    private void step(Site site) {
        world.oneOf(steps).accept(site);
        world.pause(world.oneOf(List.of(2, 100, 1500)) * World.MS);
        if (world.chance(0.2)) {
            faults.repair();
        }
        stage.sites.forEach(tenant::requireWithinQuotas);
        for (Disk disk : ledger.disks) {
            Entitlement.require(
                    !disk.exists() || disk.content.equals(disk.site.content(disk.id)),
                    "a volume in use has changed: %s",
                    disk);
        }
    }

    private void chooseSteps() {
        always(4, volumes::create);
        always(4, onDisk(volumes::write));
        always(10, onDisk(volumes::backUp));
        always(3, onDisk(disk -> volumes.schedule(disk, false)));
        always(20, onBackup(restores::byName));
        always(3, onBackup(restores::byChain));
        always(
                2,
                onBackup(
                        (site, backup) ->
                                restores.byNumber(
                                        site,
                                        backup,
                                        !ledger.bucket.hasDamageIn(backup.id.chain()))));
        always(1, site -> faults.calm());
        always(3, onDisk(standbys::create));
        always(2, onStandby((site, standby) -> promote(site, standby, world.chance(0.3), false)));
        always(2, onStandby(standbys::stop));
        sometimes(5, onDisk(disk -> handOver(disk, false)));
        sometimes(7, onDisk(disk -> handOver(disk, true)));
        Openings openings = new Openings(stage, volumes, standbys, faults);
        sometimes(3, onBackup(openings::restore));
        sometimes(3, onDisk(openings::promote));
        sometimes(2, onDisk(openings::reopen));
        sometimes(2, onDisk(openings::promoteBehindLateWorker));
        sometimes(1, stage.officer::mislay);
        sometimes(5, onDisk(volumes::rename));
        sometimes(2, onDisk(volumes::delete));
        sometimes(3, onDisk(volumes::trashAndReturn));
        sometimes(3, restores::groupOneByOne);
        sometimes(2, onDisk(volumes::resize));
        sometimes(2, onDisk(disk -> volumes.schedule(disk, true)));
        sometimes(2, onDisk(volumes::unschedule));
        sometimes(4, onDisk(retention::change));
        sometimes(2, onDisk(disk -> volumes.tag(disk, world.chance(0.5))));
        sometimes(4, onBackup((site, backup) -> volumes.remove(backup)));
        sometimes(2, onBackup((site, backup) -> volumes.prune(backup)));
        sometimes(4, onBackup((site, backup) -> faults.damage(backup)));
        sometimes(2, onDisk(this::backUpAfterDamage));
        sometimes(2, faults::cutOffStore);
        sometimes(3, faults::cutOffJobs);
        sometimes(1, faults::recover);
        sometimes(1, faults::recoverGroup);
        sometimes(2, onDisk(recoveries::duringBackup));
        sometimes(2, onBackup((site, backup) -> recoveries.verifyAfterRecovery(backup)));
        sometimes(7, onDisk(tenant::act));
        sometimes(4, faults::saveOrRevert);
        sometimes(1, stage.officer::create);
        sometimes(2, site -> stage.officer.rotate());
        always(2, site -> stage.officer.retire());
    }

    private void always(int weight, Consumer<Site> step) {
        steps.addAll(Collections.nCopies(weight, step));
    }

    /**
     * Each seed stresses some kinds and omits others, since one fault can hide what another causes.
     */
    private void sometimes(int weight, Consumer<Site> step) {
        always(weight * world.oneOf(List.of(0, 0, 1, 1, 1, 3)), step);
    }

    private Consumer<Site> onDisk(Consumer<Disk> step) {
        return site -> {
            recent =
                    recent.filter(disk -> disk.exists() && world.chance(0.5))
                            .or(() -> stage.anyOf(ledger.disksOf(site)));
            recent.ifPresent(step);
        };
    }

    private Consumer<Site> onBackup(BiConsumer<Site, Taken> step) {
        return site ->
                ledger.promised().stream()
                        .filter(backup -> recent.equals(Optional.of(backup.disk)))
                        .reduce((older, newer) -> newer)
                        .filter(backup -> world.chance(0.5))
                        .or(() -> stage.anyOf(ledger.promised()))
                        .ifPresent(backup -> step.accept(site, backup));
    }

    private Consumer<Site> onStandby(BiConsumer<Site, StandbyView> step) {
        return site ->
                stage.anyOf(site.reports().standbys())
                        .ifPresent(standby -> step.accept(site, standby));
    }

    /** A switchover or a failover, with other steps in between. Without those it must succeed. */
    private void handOver(Disk source, boolean planned) {
        Site site = stage.other(source.site);
        boolean plain =
                standbys.of(source).isEmpty()
                        && volumes.backUp(source).isPresent()
                        && standbys.create(source);
        if (standbys.of(source).isEmpty()) {
            return;
        }
        plain &= !sharesStandbyWithSplitBrain(source);
        plain &= !interlude();
        if (source.exists() && planned) {
            volumes.write(source);
            plain &= standbys.demote(source, true);
        } else if (source.exists()) {
            volumes.backUp(source);
        }
        plain &= !interlude();
        if (source.exists()) {
            if (planned && world.chance(0.25)) {
                plain &= !standbys.demote(source, false);
            }
            volumes.write(source);
        }
        boolean owed =
                plain
                        && stage.sites.stream().allMatch(stage::isHealthy)
                        && ledger.bucket.damaged.isEmpty();
        standbys.of(source).ifPresent(standby -> promote(site, standby, planned, owed));
        if (planned && source.exists() && world.chance(0.7)) {
            standbys.demote(source, false);
        }
    }

    /** The other site writes to a volume of the same schedule, and no failback has ended that. */
    private boolean sharesStandbyWithSplitBrain(Disk source) {
        return !source.superseded
                && standbys.of(source).orElseThrow().volumes().stream()
                        .anyMatch(member -> ledger.newestOf(member.chain()).disk.superseded);
    }

    private boolean interlude() {
        int count = world.oneOf(List.of(0, 0, 1, 3));
        for (int i = 0; i < count; i++) {
            step(world.oneOf(stage.sites));
        }
        return count > 0;
    }

    private void promote(Site site, StandbyView standby, boolean lossless, boolean owed) {
        boolean now = !lossless && !owed && world.chance(0.4);
        recent =
                stage.anyOf(
                        standbys.promote(site, standby, new PromoteRequest(now, lossless), owed));
        recent.filter(disk -> world.chance(0.6))
                .ifPresent(
                        disk -> {
                            volumes.backUp(disk);
                            standbys.create(disk);
                        });
    }

    /** Once a verification has seen the damage, the next backup must do without that object. */
    private void backUpAfterDamage(Disk disk) {
        Site site = disk.site;
        volumes.backUp(disk)
                .ifPresent(
                        backup -> {
                            faults.damage(backup);
                            boolean verified =
                                    stage.tries(
                                            "verify",
                                            backup,
                                            () -> {
                                                site.chains().verify(backup.id);
                                                stage.await(
                                                        site,
                                                        () ->
                                                                !site.reports()
                                                                        .chain(backup.id.chain())
                                                                        .upkeep());
                                            });
                            volumes.backUp(disk)
                                    .ifPresent(
                                            next ->
                                                    restores.byNumber(
                                                            world.oneOf(stage.sites),
                                                            next,
                                                            verified));
                        });
    }
}
