package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.BackupPolicyRequest;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.KeyView;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.backup.ChainAdmin;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** What users do with volumes, their schedules and their backups. */
final class Volumes {
    private static final int MOST_PER_SITE = 4;
    private static final long MIB = 1 << 20;
    private static final String TAG = "backup";

    private final Stage stage;
    private final World world;
    private final Ledger ledger;

    Volumes(Stage stage) {
        this.stage = stage;
        this.world = stage.world;
        this.ledger = stage.ledger;
    }

    /** Often one that was used before, or is in use at the other site. */
    private String freeName(Site site) {
        return stage.anyOf(
                        ledger.disks.stream()
                                .flatMap(disk -> disk.names().stream())
                                .filter(name -> site.image().volumeNamed(name).isEmpty())
                                .toList())
                .filter(name -> world.chance(0.3))
                .orElseGet(() -> "v" + stage.nextNumber());
    }

    void create(Site site) {
        if (ledger.disksOf(site).size() >= MOST_PER_SITE) {
            delete(world.oneOf(ledger.disksOf(site)));
        }
        String name = freeName(site);
        stage.tries(
                "create",
                site + "/" + name,
                () -> {
                    Disk disk = create(site, name);
                    write(disk);
                    if (world.chance(0.25)) {
                        tag(disk, true);
                    } else {
                        schedule(disk, false);
                    }
                });
    }

    Disk create(Site site, String name) {
        site.log(
                TestRecords.createVolume(
                        name,
                        MIB,
                        Volume.DEFAULT_EXTENT_BYTES,
                        MetaFixtures.slots(),
                        Scheduler.wallTimeMs(),
                        false));
        return ledger.opened(site, site.idOf(name), Optional.empty());
    }

    /** At one site in three, as its random id says, it expires the backups of deleted volumes. */
    void addPolicy(Site site) {
        BackupPolicy policy =
                new BackupPolicy(
                        "tagged",
                        Optional.empty(),
                        Optional.of(TAG),
                        Optional.empty(),
                        Stage.STORE,
                        List.of(Ledger.RULE),
                        Optional.of(20_000L)
                                .filter(any -> site.image().clusterId().hashCode() % 3 == 0));
        site.chains().setPolicy(new BackupPolicyRequest(policy, Optional.empty()));
    }

    /** With the tag, the policy must give it a schedule. */
    void tag(Disk disk, boolean tagged) {
        Site site = disk.site;
        stage.run(
                tagged ? "tag" : "untag",
                disk,
                () -> stage.isHealthy(site),
                () -> {
                    site.log(
                            new VolumeCommand.SetLabels(
                                    disk.id,
                                    new VolumeLabels.Change(
                                            Optional.empty(),
                                            tagged ? Map.of(TAG, "yes") : Map.of(),
                                            tagged ? List.of() : List.of(TAG))));
                    world.pause(2 * World.SECOND);
                    stage.await(
                            site,
                            () ->
                                    !tagged
                                            || site.reports().keys(0).stream()
                                                    .noneMatch(
                                                            key ->
                                                                    key.state()
                                                                            == KeyView.State
                                                                                    .CHECKED)
                                            || stage.chainOf(disk).isPresent());
                });
    }

    void write(Disk disk) {
        long discarded = world.random().nextInt(8);
        long block =
                world.chance(0.2)
                        ? Block.indexOf(disk.content.sizeBytes()) - 1
                        : world.random().nextInt(4);
        Content next =
                disk.content.cleared(discarded, discarded + 1).stamped(block, stage.nextNumber());
        stage.tries(
                "write",
                disk + " " + next,
                () -> {
                    disk.site.write(disk.id, next);
                    disk.write(next);
                });
    }

    /** The largest size has several regions. */
    void resize(Disk disk) {
        resize(disk, world.oneOf(List.of(1, 2, 2048)) * MIB);
    }

    void resize(Disk disk, long sizeBytes) {
        stage.tries(
                "resize",
                disk + " to " + sizeBytes,
                () -> {
                    disk.site.log(new VolumeCommand.ResizeVolume(disk.id, sizeBytes, true, false));
                    disk.write(disk.content.resized(sizeBytes));
                });
    }

    /** Another volume may take its name at once, and the two may swap. */
    void rename(Disk disk) {
        String former = disk.name();
        Disk other = world.oneOf(ledger.disksOf(disk.site));
        String othersName = other.name();
        rename(disk, freeName(disk.site));
        if (!other.equals(disk) && world.chance(0.6)) {
            rename(other, former);
            if (world.chance(0.5)) {
                rename(disk, othersName);
            }
        }
    }

    private void rename(Disk disk, String name) {
        world.pause(2 * World.MS);
        stage.tries(
                "rename",
                disk + " to " + name,
                () -> {
                    disk.site.log(new VolumeCommand.RenameVolume(disk.id, name));
                    disk.rename(name);
                });
    }

    void delete(Disk disk) {
        stage.tries("delete", disk, () -> ledger.delete(disk.site, disk.id));
    }

    /** A deletion by mistake. The volume's backups must continue, with those of its group. */
    void trashAndReturn(Disk disk) {
        Site site = disk.site;
        Optional<Schedule> before =
                site.backups().schedulesOf(disk.id).stream()
                        .filter(each -> each.policies().isEmpty())
                        .findFirst();
        Set<VolumeId> group = before.map(each -> volumesOf(site, each)).orElse(Set.of());
        if (!stage.tries(
                "trash",
                disk,
                () ->
                        site.log(
                                new VolumeCommand.TrashVolume(
                                        disk.id, true, Scheduler.wallTimeMs(), 3_600_000)))) {
            return;
        }
        if (!stage.tries(
                "return from trash",
                disk,
                () -> site.log(new VolumeCommand.RestoreVolume(disk.id, disk.name())))) {
            disk.end();
            return;
        }
        disk.reported = false;
        if (before.isEmpty() || before.get().demoted()) {
            return;
        }
        stage.run(
                "continue after trash",
                disk,
                () ->
                        stage.isHealthy(site)
                                && site.reports().unscheduled().stream()
                                        .noneMatch(
                                                why -> why.message().contains("cannot continue")),
                () ->
                        stage.await(
                                site,
                                () ->
                                        site.backups().schedulesOf(disk.id).stream()
                                                .anyMatch(
                                                        now ->
                                                                now.rules()
                                                                                .equals(
                                                                                        before.get()
                                                                                                .rules())
                                                                        && volumesOf(site, now)
                                                                                .containsAll(
                                                                                        group))));
    }

    private static Set<VolumeId> volumesOf(Site site, Schedule schedule) {
        return site.backups().chainsOf(schedule).stream()
                .map(Chain::volume)
                .collect(Collectors.toSet());
    }

    /** Alone, or with some others, which leave their sets. */
    void schedule(Disk disk, boolean newChain) {
        List<Disk> set =
                ledger.disksOf(disk.site).stream()
                        .filter(each -> each.equals(disk) || world.chance(0.25))
                        .toList();
        stage.tries(
                newChain ? "new chain" : "schedule",
                set,
                () ->
                        disk.site
                                .chains()
                                .schedule(
                                        new BackupScheduleRequest(
                                                set.stream().map(Disk::name).toList(),
                                                Stage.STORE,
                                                List.of(Ledger.RULE),
                                                newChain)));
    }

    void unschedule(Disk disk) {
        stage.chainOf(disk)
                .ifPresent(
                        chain ->
                                stage.tries(
                                        "unschedule",
                                        disk,
                                        () -> disk.site.chains().unschedule(chain.id())));
    }

    /** Writes first. No damage in the store excuses a failure. */
    Optional<Taken> backUp(Disk disk) {
        write(disk);
        world.pause(World.MS);
        long orderedMs = Scheduler.wallTimeMs();
        Supplier<Optional<Taken>> made =
                () ->
                        ledger.promised().stream()
                                .filter(each -> each.disk.equals(disk) && each.atMs >= orderedMs)
                                .findFirst();
        stage.chainOf(disk)
                .filter(chain -> chain.state() == ChainView.State.SCHEDULED)
                .ifPresent(
                        chain ->
                                stage.run(
                                        "back up",
                                        disk,
                                        () -> stage.isHealthy(disk.site),
                                        () -> {
                                            disk.site.chains().backUp(chain.id());
                                            stage.await(disk.site, () -> made.get().isPresent());
                                        }));
        return made.get();
    }

    void remove(Taken backup) {
        ChainAdmin admin = backup.disk.site.chains();
        UUID chain = backup.id.chain();
        boolean whole =
                stage.chainOf(backup.disk).filter(live -> live.id().equals(chain)).isEmpty()
                        && world.chance(0.6);
        stage.tries(
                whole ? "remove chain" : "remove backup",
                backup,
                () -> {
                    if (whole) {
                        admin.remove(chain);
                    } else {
                        admin.remove(backup.id);
                    }
                    ledger.all().stream()
                            .filter(
                                    each ->
                                            whole
                                                    ? each.id.chain().equals(chain)
                                                    : each.id.equals(backup.id))
                            .forEach(each -> each.removed = true);
                });
    }

    /** Twice, since the first sweep only marks. */
    void prune(Taken backup) {
        for (int i = 0; i < 2; i++) {
            stage.tries("prune", backup, () -> backup.disk.site.chains().sweep(backup.id.chain()));
            world.pause(World.SECOND);
        }
    }
}
