package io.mirach.server.admin.health;

import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.BackupAge;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.admin.backup.BackupSummaryView;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyView;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.admin.backup.BackupReports;
import io.mirach.server.telemetry.BackupAges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What is wrong with backups and standbys, in reasons that do not grow with their number. Pure. */
public record BackupHealth(
        BackupSummaryView summary,
        List<ChainView> chains,
        Set<UUID> paused,
        List<BackupPolicyView> policies,
        List<Problem> unscheduled,
        Set<UUID> reverted,
        List<RestoreView> restores,
        List<StandbyView> standbys,
        List<KeyView> keys,
        boolean lacksWorker,
        long nowMs) {
    private static final int MAX_ITEMS = 20;
    private static final int MAX_CAUSES = 5;
    private static final long REVERTED_WARNING_MS = Duration.ofDays(7).toMillis();

    private record Finding(String detail, String remedy) {}

    private record Failure(String work, String store, Problem problem) {
        String cause() {
            return store + " " + problem.code();
        }

        Finding finding() {
            return new Finding(
                    work + " failed in store " + store + ": " + problem.message(),
                    problem.remedy().isEmpty()
                            ? "see the log of the backup worker"
                            : problem.remedy());
        }
    }

    static BackupHealth of(BackupReports reports, long nowMs) {
        return new BackupHealth(
                reports.summary(),
                reports.chains(),
                reports.paused(),
                reports.policies(),
                reports.unscheduled(),
                reports.revertedSince(nowMs - REVERTED_WARNING_MS),
                reports.restores(),
                reports.standbys(),
                reports.keys(Long.MAX_VALUE),
                reports.lacksWorker(),
                nowMs);
    }

    /** Causes come before their effects, since the status advises the first remedy. */
    List<Reason> reasons() {
        return Stream.of(
                        reason(
                                "SPLIT_BRAIN",
                                scheduled()
                                        .filter(chain -> chain.successor().isPresent())
                                        .map(BackupHealth::split)),
                        reason(
                                "CLUSTER_REVERTED",
                                chains.stream()
                                        .filter(chain -> reverted.contains(chain.id()))
                                        .map(BackupHealth::reversion)),
                        reason("NO_BACKUP_WORKER", missingWorker()),
                        reason(
                                "BACKUPS_PAUSED",
                                chains.stream()
                                        .filter(this::isPaused)
                                        .flatMap(BackupHealth::pause)),
                        failing(),
                        reason(
                                "BACKUP_UNSCHEDULED",
                                unscheduled.stream()
                                        .map(why -> new Finding(why.message(), why.remedy()))),
                        reason(
                                "BACKUP_DAMAGED",
                                chains.stream()
                                        .filter(BackupHealth::isDamaged)
                                        .map(BackupHealth::damaged)),
                        reason(
                                "BACKUP_LATE",
                                chains.stream()
                                        .filter(chain -> chain.late() && !isPaused(chain))
                                        .map(this::lateChain)),
                        reason(
                                "STANDBY_SUSPENDED",
                                standbysThatAre(StandbyView.State.SUSPENDED)
                                        .map(BackupHealth::suspended)),
                        reason(
                                "STANDBY_LATE",
                                standbysThatAre(StandbyView.State.FOLLOWING)
                                        .filter(StandbyView::late)
                                        .map(this::lateStandby)),
                        reason(
                                "KEY_ROTATION_PENDING",
                                keys.stream().flatMap(BackupHealth::rotation)))
                .flatMap(Function.identity())
                .toList();
    }

    /** A volume with several stores is as well protected as in the best of them. */
    StatusView.Backups counts() {
        Comparator<BackupAge> byAge = Comparator.comparingLong(BackupAge::ageMs);
        Map<String, BackupAge> newest =
                backupAges()
                        .collect(
                                Collectors.toMap(
                                        BackupAge::volume,
                                        age -> age,
                                        BinaryOperator.minBy(byAge)));
        return new StatusView.Backups(
                summary.withBackups(),
                summary.withoutBackups(),
                summary.standbys(),
                newest.values().stream().max(byAge));
    }

    /** Of the newest backup of each scheduled chain. */
    private Stream<BackupAge> backupAges() {
        return scheduled().flatMap(chain -> ageOf(chain).stream());
    }

    public BackupAges ages() {
        return new BackupAges(
                summary.withoutBackups(),
                backupAges().toList(),
                standbys.stream().flatMap(this::agesOf).toList(),
                chains.stream().mapToInt(chain -> chain.damaged().size()).sum());
    }

    private Optional<BackupAge> ageOf(ChainView chain) {
        return chain.newest().map(newest -> age(chain.volume(), chain.store(), newest.takenAtMs()));
    }

    private Stream<BackupAge> agesOf(StandbyView standby) {
        return standby.volumes().stream()
                .filter(member -> member.holds().isPresent())
                .map(
                        member ->
                                age(
                                        member.volume(),
                                        standby.store(),
                                        member.holds().orElseThrow().takenAtMs()));
    }

    private BackupAge age(String volume, String store, long takenAtMs) {
        // The other site's clock may be ahead.
        return new BackupAge(volume, store, Math.max(0, nowMs - takenAtMs));
    }

    private Stream<ChainView> scheduled() {
        return chains.stream().filter(chain -> chain.state() == ChainView.State.SCHEDULED);
    }

    private Stream<RestoreView> restoring() {
        return restores.stream().filter(restore -> restore.state() == RestoreView.State.RUNNING);
    }

    private Stream<StandbyView> standbysThatAre(StandbyView.State state) {
        return standbys.stream().filter(standby -> standby.state() == state);
    }

    /** One for all findings, with the remedy of the first. */
    private static Stream<Reason> reason(String code, Stream<Finding> findings) {
        List<Finding> all = findings.toList();
        if (all.isEmpty()) {
            return Stream.empty();
        }
        int more = all.size() - 1;
        return Stream.of(
                new Reason(
                        Health.WARN,
                        code,
                        all.get(0).detail() + (more > 0 ? " (and " + more + " more)" : ""),
                        all.get(0).remedy(),
                        all.stream()
                                .limit(more > 0 ? MAX_ITEMS : 0)
                                .map(Finding::detail)
                                .toList()));
    }

    private Stream<Finding> missingWorker() {
        return lacksWorker
                ? Stream.of(
                        new Finding(
                                "no backup worker asks for work, so backups, restores and standbys wait",
                                "start the worker's gateway, or add one: mirach gateway add NAME --backups"))
                : Stream.empty();
    }

    private Stream<Reason> failing() {
        List<Failure> all = new ArrayList<>();
        for (BackupPolicyView view : policies) {
            for (BackupPolicyView.Blocked each : view.problems()) {
                // The others are normal, or reported with their chains.
                if (each.unscheduled()) {
                    all.add(
                            new Failure(
                                    "policy " + view.policy().name() + " for " + each.volume(),
                                    view.policy().store(),
                                    each.problem()));
                }
            }
        }
        for (ChainView chain : chains) {
            add(
                    all,
                    "the backup of " + chain.volume(),
                    chain.store(),
                    chain.problem().filter(any -> !isPaused(chain)));
            add(
                    all,
                    "the upkeep of the backups of " + chain.volume(),
                    chain.store(),
                    chain.upkeepProblem());
        }
        restoring()
                .forEach(
                        each ->
                                add(
                                        all,
                                        "the restore of " + each.volume(),
                                        each.store(),
                                        each.problem()));
        standbys.forEach(each -> add(all, "standby " + nameOf(each), each.store(), each.problem()));
        return all.stream()
                .collect(
                        Collectors.groupingBy(
                                Failure::cause, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .limit(MAX_CAUSES)
                .flatMap(alike -> reason("BACKUP_FAILING", alike.stream().map(Failure::finding)));
    }

    private static void add(
            List<Failure> all, String work, String store, Optional<Problem> problem) {
        problem.ifPresent(found -> all.add(new Failure(work, store, found)));
    }

    private boolean isPaused(ChainView chain) {
        return paused.contains(chain.id());
    }

    private static Stream<Finding> pause(ChainView chain) {
        return chain
                .problem()
                .map(
                        why ->
                                new Finding(
                                        chain.store()
                                                + "/"
                                                + chain.volume()
                                                + ": "
                                                + why.message()
                                                + "; older backups do not expire, and standbys keep the last one",
                                        why.remedy()))
                .stream();
    }

    private static Finding reversion(ChainView chain) {
        return new Finding(
                "store %s has backups of %s that this cluster does not remember, in chain %s: the cluster was reverted or cloned, and may have lost writes"
                        .formatted(chain.store(), chain.volume(), chain.id()),
                "that chain is preserved; to get its newest data: mirach backup restore %s/%s NEW"
                        .formatted(chain.store(), chain.id()));
    }

    private static Finding split(ChainView chain) {
        return new Finding(
                "another site has promoted its standby of "
                        + chain.volume()
                        + ", which can still be written here",
                "stop the guests at one site and see docs/standby.md; to follow the other site: mirach standby create "
                        + chain.store()
                        + "/"
                        + chain.successor().orElseThrow()
                        + " --fail-back");
    }

    private static boolean isDamaged(ChainView chain) {
        return chain.state() != ChainView.State.REMOVING && !chain.damaged().isEmpty();
    }

    private static Finding damaged(ChainView chain) {
        if (chain.newest().filter(BackupView::damaged).isEmpty()) {
            String last =
                    chain.store()
                            + "/"
                            + chain.id()
                            + " --number "
                            + Collections.max(chain.damaged());
            return new Finding(
                    "%s of the %s backups of %s in store %s cannot be restored; the newest is not affected"
                            .formatted(
                                    chain.damaged().size(),
                                    chain.backups(),
                                    chain.volume(),
                                    chain.store()),
                    "after repairing the store: mirach backup verify "
                            + last
                            + "; otherwise let them expire, or remove each: mirach backup rm "
                            + last);
        }
        return new Finding(
                "the newest backup of "
                        + chain.volume()
                        + " in store "
                        + chain.store()
                        + " is damaged",
                chain.state() == ChainView.State.ENDED
                        ? "its chain has ended; verify the older ones, and remove it: mirach backup rm "
                                + chain.store()
                                + "/"
                                + chain.id()
                                + " --number "
                                + chain.newest().orElseThrow().number()
                        : "check the store, and make a sound one: mirach backup create "
                                + chain.volume());
    }

    private static Stream<Finding> rotation(KeyView key) {
        if (key.chains() == 0) {
            return Stream.empty();
        }
        String keep = "keep all versions of key " + key.name() + ": ";
        Optional<Problem> lack =
                key.problem()
                        .filter(
                                why ->
                                        key.newestVersion().isPresent()
                                                && why.code().equals(ErrorCode.NO_SUCH_KEY.name()));
        if (lack.isPresent()) {
            return Stream.of(new Finding(keep + lack.get().message(), lack.get().remedy()));
        }
        return key.state() == KeyView.State.UNCHECKED
                ? Stream.of(
                        new Finding(
                                keep + "the newest has no checked copy",
                                "with the off-site copy: mirach key check " + key.name()))
                : Stream.empty();
    }

    private Finding lateChain(ChainView chain) {
        return new Finding(
                chain.volume() + " has " + worded(ageOf(chain)) + " in store " + chain.store(),
                "if backups take too long, raise limits.backup-rate or add a worker; to see them: mirach backup ls");
    }

    private Finding lateStandby(StandbyView standby) {
        return new Finding(
                "standby " + nameOf(standby) + " holds " + worded(agesOf(standby).findFirst()),
                "check that the other site still backs up to store "
                        + standby.store()
                        + "; if that site is lost, see docs/standby.md");
    }

    private static Finding suspended(StandbyView standby) {
        return new Finding(
                "standby "
                        + nameOf(standby)
                        + " is suspended since the metadata group was recovered",
                "unless it had been promoted, resume it: mirach standby stop "
                        + standby.volumes().get(0).volume()
                        + "; mirach standby create "
                        + standby.store()
                        + "/"
                        + standby.volumes().get(0).chain()
                        + " --fail-back");
    }

    private static String worded(Optional<BackupAge> newest) {
        return newest.map(age -> "no backup newer than " + ClockHealth.span(age.ageMs()))
                .orElse("no backup yet");
    }

    private static String nameOf(StandbyView standby) {
        return standby.volumes().get(0).volume();
    }
}
