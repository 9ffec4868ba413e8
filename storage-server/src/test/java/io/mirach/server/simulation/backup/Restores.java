package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.work.Problems;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Restores backups, and compares the result with what was asked for. */
final class Restores {
    private final Stage stage;
    private final World world;
    private final Ledger ledger;

    Restores(Stage stage) {
        this.stage = stage;
        this.world = stage.world;
        this.ledger = stage.ledger;
    }

    /** By any name that the backup's volume ever had. */
    void byName(Site site, Taken near) {
        String name = world.chance(0.7) ? near.disk.name() : world.oneOf(near.disk.names());
        Optional<Long> atMs = timeNear(near);
        long untilMs = atMs.orElse(Entitlement.NEWEST);
        Entitlement user = new Entitlement(ledger, site);
        boolean healthy = stage.isHealthy(site);
        stage.run(
                atMs.isPresent() ? "restore by time" : "restore by name",
                name + " at " + site + until(atMs),
                () -> healthy && user.isPlain(name, untilMs),
                () ->
                        user.requireNamed(
                                restore(site, name, atMs, Optional.empty()), name, untilMs));
    }

    void byChain(Site site, Taken near) {
        UUID chain = near.id.chain();
        Optional<Long> atMs = timeNear(near);
        Entitlement user = new Entitlement(ledger, site);
        stage.tries(
                "restore by chain",
                chain + " at " + site + until(atMs),
                () -> {
                    Taken given = restore(site, chain.toString(), atMs, Optional.empty());
                    Entitlement.require(given.id.chain().equals(chain), "wrong chain: %s", given);
                    user.requireNewest(
                            given,
                            atMs.orElse(Entitlement.NEWEST),
                            other -> other.id.chain().equals(chain));
                });
    }

    /**
     * @param sound whether it depends on no damaged object
     */
    void byNumber(Site site, Taken backup, boolean sound) {
        boolean healthy = stage.isHealthy(site);
        stage.run(
                "restore by number",
                backup + " at " + site,
                () -> healthy && sound && ledger.promised().contains(backup),
                () -> {
                    Taken given =
                            restore(
                                    site,
                                    backup.id.chain().toString(),
                                    Optional.empty(),
                                    Optional.of(backup.id.number()));
                    Entitlement.require(given.equals(backup), "wrong backup: %s", given);
                });
    }

    /** Restores two volumes of a group one by one. The second is asked for at any instant. */
    void groupOneByOne(Site site) {
        stage.anyOf(ledger.promised().stream().filter(each -> each.set.size() > 1).toList())
                .ifPresent(
                        first -> {
                            Taken mate =
                                    world.oneOf(
                                            first.set.stream()
                                                    .filter(each -> !each.equals(first))
                                                    .toList());
                            List<Taken> choices =
                                    ledger.promised().stream()
                                            .filter(each -> each.id.chain().equals(mate.id.chain()))
                                            .toList();
                            stage.anyOf(choices)
                                    .ifPresent(second -> restoreBoth(site, first, second));
                        });
    }

    private void restoreBoth(Site site, Taken first, Taken second) {
        String copy = "copy-" + stage.nextNumber();
        if (!stage.tries(
                "restore first of group",
                first + " at " + site,
                () ->
                        restoreAs(
                                copy,
                                site,
                                first.id.chain().toString(),
                                Optional.empty(),
                                Optional.of(first.id.number())))) {
            return;
        }
        stage.tries(
                "restore second of group",
                second + " at " + site,
                () ->
                        new Entitlement(ledger, site)
                                .requireOneInstant(
                                        List.of(
                                                first,
                                                restore(
                                                        site,
                                                        second.id.chain().toString(),
                                                        Optional.empty(),
                                                        Optional.of(second.id.number())))));
        ledger.delete(site, site.idOf(copy));
    }

    private Optional<Long> timeNear(Taken backup) {
        return Optional.of(backup.atMs + world.oneOf(List.of(-1, 0, 5_000, 30_000)))
                .filter(atMs -> atMs < Scheduler.wallTimeMs() && world.chance(0.4));
    }

    private static String until(Optional<Long> atMs) {
        return atMs.map(at -> " until " + Taken.show(at)).orElse("");
    }

    /** Returns the backup that Mirach says it chose, whose bytes the new volume had. */
    private Taken restore(Site site, String source, Optional<Long> atMs, Optional<Long> number) {
        String copy = "copy-" + stage.nextNumber();
        Taken given = restoreAs(copy, site, source, atMs, number);
        ledger.delete(site, site.idOf(copy));
        return given;
    }

    private Taken restoreAs(
            String copy, Site site, String source, Optional<Long> atMs, Optional<Long> number) {
        RestoreView begun =
                site.restores()
                        .restore(
                                new BackupRestoreRequest(
                                        Stage.STORE,
                                        source,
                                        atMs,
                                        number,
                                        Optional.of(copy),
                                        Optional.empty()));
        long id = begun.id();
        begun.choice()
                .orElseThrow()
                .warnings()
                .forEach(warning -> world.remark("  warning: " + warning));
        try {
            stage.await(
                    site, () -> site.reports().restore(id).state() != RestoreView.State.RUNNING);
        } catch (MirachException late) {
            site.restores().cancelRestore(id);
            throw late;
        }
        RestoreView ended = site.reports().restore(id);
        if (ended.state() == RestoreView.State.FAILED) {
            Entitlement.require(
                    site.image().volumeNamed(copy).isEmpty(), "a failed restore has left a volume");
            throw Problems.thrown(ended.problem().orElseThrow());
        }
        Taken given = ledger.backup(ended.backup(), ended.takenAtMs());
        world.trace("  got " + given);
        new Entitlement(ledger, site).requireBytes(given, copy);
        return given;
    }
}
