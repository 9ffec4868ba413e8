package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupId;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Standbys, failovers, switchovers and failbacks. */
final class Standbys {
    private final Stage stage;
    private final World world;
    private final Ledger ledger;

    Standbys(Stage stage) {
        this.stage = stage;
        this.world = stage.world;
        this.ledger = stage.ledger;
    }

    /** At the other site. It fails back if that site has had the volume. */
    boolean create(Disk source) {
        Site site = stage.other(source.site);
        boolean failBack =
                ledger.disksOf(site).stream()
                        .anyMatch(disk -> disk.original.equals(source.original));
        return (failBack || site.image().volumeNamed(source.name()).isEmpty())
                && create(site, source.name(), failBack);
    }

    private boolean create(Site site, String name, boolean failBack) {
        return stage.tries(
                failBack ? "fail back" : "create standby",
                name + " at " + site,
                () -> {
                    Entitlement user = new Entitlement(ledger, site);
                    StandbyView made =
                            site.standbys()
                                    .createStandby(
                                            new StandbyRequest(
                                                    Stage.STORE,
                                                    name,
                                                    Optional.empty(),
                                                    Optional.empty(),
                                                    Optional.empty(),
                                                    failBack));
                    world.trace("  is " + show(site, made));
                    if (!failBack) {
                        user.requireNamed(
                                ledger.newestOf(made.volumes().get(0).chain()),
                                name,
                                Entitlement.NEWEST);
                    }
                    made.volumes()
                            .forEach(
                                    member ->
                                            ledger.disk(site, site.idOf(member.volume()))
                                                    .ifPresent(Disk::failBack));
                });
    }

    /** Goes on as the manual says for a stalled standby, or gives the volumes up. */
    void stop(Site site, StandbyView standby) {
        stage.tries(
                "stop standby",
                show(site, standby),
                () -> {
                    Runnable requireTags = tag(site, standby);
                    site.standbys().stopStandby(standby.id());
                    requireTags.run();
                    if (world.chance(0.7)) {
                        create(site, standby.volumes().get(0).volume(), true);
                    }
                    standby.volumes().stream()
                            .flatMap(member -> site.image().volumeNamed(member.volume()).stream())
                            .filter(
                                    volume ->
                                            site.reports().standbys().stream()
                                                    .flatMap(each -> each.volumes().stream())
                                                    .noneMatch(
                                                            member ->
                                                                    member.volume()
                                                                            .equals(volume.name())))
                            .forEach(volume -> ledger.delete(site, volume.id()));
                });
    }

    Optional<StandbyView> of(Disk source) {
        List<UUID> chains =
                ledger.all().stream()
                        .filter(each -> each.disk.equals(source))
                        .map(each -> each.id.chain())
                        .toList();
        return stage.other(source.site).reports().standbys().stream()
                .filter(
                        standby ->
                                standby.volumes().stream()
                                        .map(StandbyView.Member::chain)
                                        .anyMatch(chains::contains))
                .findFirst();
    }

    boolean demote(Disk disk, boolean demoted) {
        return stage.tries(
                demoted ? "demote" : "undo demotion",
                disk,
                () -> {
                    NamedVolume named = new NamedVolume(disk.name(), IfMatch.ANY);
                    if (demoted) {
                        disk.site.chains().demote(named);
                        stage.await(
                                disk.site,
                                () -> stage.chainOf(disk).filter(ChainView::backingUp).isEmpty());
                    } else {
                        disk.site.chains().undoDemotion(named, false);
                    }
                });
    }

    /** Returns the disks that have opened. */
    List<Disk> promote(Site site, StandbyView standby, PromoteRequest request, boolean owed) {
        Entitlement user = new Entitlement(ledger, site);
        boolean storeAnswers = stage.hostsOf(site).stream().allMatch(WorkerHost::isHealthy);
        List<Disk> opened = new ArrayList<>();
        stage.run(
                request.lossless() ? "promote lossless" : request.now() ? "promote now" : "promote",
                show(site, standby),
                () -> owed,
                () -> {
                    Runnable requireTags = tag(site, standby);
                    PromotionView done = site.standbys().promote(standby.id(), request);
                    requireTags.run();
                    List<Taken> given = new ArrayList<>();
                    for (StandbyView.Member member : done.volumes()) {
                        StandbyView.Held held = member.holds().orElseThrow();
                        Taken backup =
                                ledger.backup(
                                        new BackupId(member.chain(), held.number()),
                                        held.takenAtMs());
                        world.trace("  got " + backup + (done.caughtUp() ? ", caught up" : ""));
                        user.requireBytes(backup, member.volume());
                        if (done.caughtUp() || (storeAnswers && !request.now())) {
                            user.requireNewest(
                                    backup,
                                    Entitlement.NEWEST,
                                    other ->
                                            other.disk.equals(backup.disk)
                                                    && (done.caughtUp()
                                                            || other.set.stream()
                                                                    .noneMatch(
                                                                            each -> each.removed)));
                        }
                        Disk disk =
                                ledger.opened(
                                        site, site.idOf(member.volume()), Optional.of(backup.disk));
                        Entitlement.require(
                                stage.chainOf(disk).isPresent(),
                                "promoted without backups: %s",
                                disk);
                        given.add(backup);
                        opened.add(disk);
                    }

                    user.requireOneInstant(given);
                    if (request.lossless() && user.requireLossless(given)) {
                        stage.count(BackupScenario.EXCUSED);
                    }
                });
        return opened;
    }

    /** Sometimes tags a standby's volume. Returns the check that it still has the tag. */
    private Runnable tag(Site site, StandbyView standby) {
        if (world.chance(0.8)) {
            return () -> {};
        }
        String name = world.oneOf(standby.volumes()).volume();
        String owner = "team-" + stage.nextNumber();
        site.log(
                new VolumeCommand.SetLabels(
                        site.idOf(name),
                        new VolumeLabels.Change(
                                Optional.empty(), Map.of("owner", owner), List.of())));
        return () ->
                Entitlement.require(
                        site.image().volumeNamed(name).stream()
                                .allMatch(
                                        volume ->
                                                volume.lifecycle().labels().has("owner=" + owner)),
                        "%s has lost its own tag",
                        name);
    }

    private static String show(Site site, StandbyView standby) {
        return site
                + " "
                + standby.volumes().stream()
                        .map(
                                member ->
                                        member.volume()
                                                + " of "
                                                + member.chain().toString().substring(0, 8))
                        .toList();
    }
}
