package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyView;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.backup.BackupId;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * Restores and promotions that meet a mishap in any of their phases. Whenever such a volume opens,
 * it must equal the backup that was named for it.
 */
final class Openings {
    private static final PromoteRequest PLAIN = new PromoteRequest(false, false);
    private static final PromoteRequest LOSSLESS = new PromoteRequest(false, true);

    // Longer than a standby waits between two polls.
    private static final long POLL_NANOS = 12 * World.SECOND;

    private final Stage stage;
    private final World world;
    private final Ledger ledger;
    private final Volumes volumes;
    private final Standbys standbys;
    private final Faults faults;

    Openings(Stage stage, Volumes volumes, Standbys standbys, Faults faults) {
        this.stage = stage;
        this.world = stage.world;
        this.ledger = stage.ledger;
        this.volumes = volumes;
        this.standbys = standbys;
        this.faults = faults;
    }

    private void resume(Site site) {
        site.answers = volume -> true;
        site.settle();
    }

    private void mishap(Site site) {
        switch (world.random().nextInt(6)) {
            case 0 -> faults.recover(site);
            case 1 -> stage.officer.mislay(site);
            case 2 -> faults.cutOffJobs(site);
            default -> faults.recoverGroup(site);
        }
    }

    void restore(Site site, Taken backup) {
        String copy = "copy-" + stage.nextNumber();
        // The placement groups take so many steps for it, and then stop answering.
        AtomicInteger steps = new AtomicInteger(world.random().nextInt(4));
        site.answers =
                id ->
                        !site.image().volumes().get(id).name().equals(copy)
                                || steps.getAndDecrement() > 0;
        stage.tries(
                "restore with a mishap",
                backup + " at " + site,
                () -> {
                    long id =
                            site.restores()
                                    .restore(
                                            new BackupRestoreRequest(
                                                    Stage.STORE,
                                                    backup.id.chain().toString(),
                                                    Optional.empty(),
                                                    Optional.of(backup.id.number()),
                                                    Optional.of(copy),
                                                    Optional.empty()))
                                    .id();
                    world.pause(world.oneOf(List.of(2, 60, 1500)) * World.MS);
                    if (runs(site, id)) {
                        mishap(site);
                    }
                    resume(site);
                    for (int i = 0; i < 20 && runs(site, id); i++) {
                        world.pause(World.SECOND / 2);
                    }
                    site.restores().cancelRestore(id);
                    site.reports().restores().stream()
                            .filter(ended -> ended.id() == id)
                            .forEach(ended -> requireAsReported(site, ended, copy));
                    site.image()
                            .volumeNamed(copy)
                            .ifPresent(left -> ledger.delete(site, left.id()));
                });
        resume(site);
    }

    private static boolean runs(Site site, long restore) {
        return site.reports().restore(restore).state() == RestoreView.State.RUNNING;
    }

    private void requireAsReported(Site site, RestoreView ended, String copy) {
        if (ended.state() == RestoreView.State.DONE) {
            new Entitlement(ledger, site)
                    .requireBytes(ledger.backup(ended.backup(), ended.takenAtMs()), copy);
        } else {
            Entitlement.require(
                    site.image().volumeNamed(copy).isEmpty(), "a failed restore has left a volume");
        }
    }

    /** One that holds a backup of the source. */
    private Optional<StandbyView> filledStandby(Disk source) {
        if (standbys.of(source).isEmpty() && volumes.backUp(source).isPresent()) {
            standbys.create(source);
        }
        Predicate<StandbyView> filled =
                standby -> standby.volumes().stream().allMatch(each -> each.holds().isPresent());
        for (int i = 0; i < 20 && standbys.of(source).filter(filled.negate()).isPresent(); i++) {
            world.pause(World.SECOND / 2);
        }
        return standbys.of(source).filter(filled);
    }

    private static Optional<StandbyView> find(Site site, long standby) {
        return site.reports().standbys().stream().filter(each -> each.id() == standby).findFirst();
    }

    private static Optional<StandbyView> opening(Site site, long standby) {
        return find(site, standby).filter(each -> each.state() == StandbyView.State.OPENING);
    }

    /** A standby whose promotion will have to wait for its placement groups in that phase. */
    private Optional<StandbyView> standbyFor(Disk source, Follower.Phase phase) {
        long sizeBytes = source.content.sizeBytes();
        if (phase == Follower.Phase.SHRINKING) {
            volumes.resize(source, sizeBytes + (1 << 20));
        }
        Optional<StandbyView> standby = filledStandby(source);
        if (phase == Follower.Phase.SHRINKING) {
            volumes.resize(source, sizeBytes);
            volumes.backUp(source);
        } else if (phase == Follower.Phase.FENCING && standby.isPresent()) {
            // A worker stays attached, with a newer backup in the volumes.
            List<WorkerHost> hosts = stage.hostsOf(stage.other(source.site));
            CompletableFuture<JobReport> held = new CompletableFuture<>();
            for (WorkerHost host : hosts) {
                host.pausesAt =
                        report ->
                                report.step().orElse(null) instanceof JobStep.Applied
                                        && held.complete(report);
            }
            volumes.backUp(source);
            world.await(held, POLL_NANOS);
            hosts.forEach(WorkerHost::unwatch);
        }
        return standby;
    }

    void promote(Disk source) {
        Site site = stage.other(source.site);
        Follower.Phase phase =
                world.oneOf(
                        List.of(
                                Follower.Phase.FENCING,
                                Follower.Phase.ROLLING_BACK,
                                Follower.Phase.SHRINKING));
        StandbyView standby = standbyFor(source, phase).orElse(null);
        if (standby == null) {
            return;
        }
        site.answers =
                id ->
                        site.save()
                                .state()
                                .backups()
                                .followerOf(id)
                                .filter(each -> each.id() == standby.id() && each.phase() == phase)
                                .isEmpty();
        List<StandbyView.Member> named = new ArrayList<>();
        Runnable strike =
                () ->
                        opening(site, standby.id())
                                .ifPresent(
                                        waiting -> {
                                            named.addAll(waiting.volumes());
                                            world.trace("promotion waits in " + phase);
                                            stage.count("promote with a mishap");
                                            mishap(site);
                                            resume(site);
                                        });
        // While the request still waits, or after it has timed out.
        boolean early = world.chance(0.6);
        CompletableFuture<Void> struck =
                new SimulatedProcess(world, "operator")
                        .start(
                                () -> {
                                    if (early) {
                                        world.pause(2 * World.SECOND);
                                        strike.run();
                                    }
                                });
        standbys.promote(
                site, standby, new PromoteRequest(phase == Follower.Phase.FENCING, false), false);
        world.await(struck, World.FOREVER);
        strike.run();
        resume(site);

        if (find(site, standby.id()).isEmpty()) {
            named.forEach(member -> requireOpenedAsNamed(site, member));
        } else if (!named.isEmpty()) {
            Entitlement.require(opening(site, standby.id()).isEmpty(), "a promotion hangs");
            filledStandby(source).ifPresent(again -> standbys.promote(site, again, PLAIN, false));
        }
    }

    private void requireOpenedAsNamed(Site site, StandbyView.Member member) {
        StandbyView.Held held = member.holds().orElseThrow();
        Taken backup = ledger.backup(new BackupId(member.chain(), held.number()), held.takenAtMs());
        new Entitlement(ledger, site).requireBytes(backup, member.volume());
        ledger.opened(site, site.idOf(member.volume()), Optional.of(backup.disk));
    }

    /** The primary gives a switchover up after a mishap, and the secondary does not know. */
    void reopen(Disk source) {
        if (filledStandby(source).isEmpty() || !standbys.demote(source, true)) {
            return;
        }
        if (world.chance(0.7)) {
            stage.officer.mislay(source.site);
        }
        if (world.chance(0.7)) {
            faults.recover(source.site);
        } else {
            mishap(source.site);
        }
        standbys.demote(source, false);
        volumes.write(source);
        Site site = stage.other(source.site);
        standbys.of(source).ifPresent(standby -> standbys.promote(site, standby, LOSSLESS, false));
    }

    /** A worker pauses at the end of a poll. Its report arrives when another has the next job. */
    void promoteBehindLateWorker(Disk source) {
        Site site = stage.other(source.site);
        StandbyView standby = filledStandby(source).orElse(null);
        if (standby == null) {
            return;
        }
        String subject = "follower/" + standby.id();
        CompletableFuture<JobReport> late = new CompletableFuture<>();
        List<WorkerHost> hosts = stage.hostsOf(site);
        for (WorkerHost host : hosts) {
            host.pausesAt =
                    report ->
                            report.job().subject().equals(subject)
                                    && report.step().isEmpty()
                                    && late.complete(report);
            host.onJob =
                    job -> {
                        if (late.isDone() && job.subject().equals(subject)) {
                            hosts.forEach(WorkerHost::unwatch);
                            stage.tries("late report", site, () -> site.desk().report(late.join()));
                        }
                    };
        }
        if (world.await(late, POLL_NANOS)) {
            volumes.backUp(source);
            standbys.promote(site, standby, PLAIN, false);
        }
        hosts.forEach(WorkerHost::unwatch);
    }
}
