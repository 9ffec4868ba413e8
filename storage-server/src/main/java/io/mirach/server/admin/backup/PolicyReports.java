package io.mirach.server.admin.backup;

import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.model.Volume;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.Problem;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.Workers;
import io.mirach.server.metadata.backup.Coverage;
import io.mirach.server.metadata.backup.Schedule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How far the policies are met at one moment. It hides nothing from tenants. Never blocks. */
final class PolicyReports {
    private static final int MAX_PROBLEMS = 100;

    private final BackupPlan plan;
    private final Workers workers;
    private final Coverage coverage;

    PolicyReports(BackupPlan plan, Workers workers) {
        this.plan = plan;
        this.workers = workers;
        this.coverage = new Coverage(plan.backups());
    }

    /** By name. */
    List<BackupPolicyView> all() {
        return plan.backups().policies().values().stream().map(this::view).toList();
    }

    private BackupPolicyView view(BackupPolicy policy) {
        List<Volume> volumes =
                plan.image()
                        .volumes()
                        .byNameFrom("")
                        .filter(
                                volume ->
                                        volume.exists()
                                                && policy.matches(volume.lifecycle().labels()))
                        .toList();
        int backedUp = 0;
        int own = 0;
        List<BackupPolicyView.Blocked> blocked = new ArrayList<>();
        for (Volume volume : volumes) {
            Optional<Schedule> schedule = coverage.schedule(volume, policy.store());
            if (schedule.isPresent()) {
                own += schedule.get().policies().isEmpty() ? 1 : 0;
                backedUp += hasBackup(volume, schedule.get()) ? 1 : 0;
            }
            problem(volume, policy.store())
                    .ifPresent(
                            problem ->
                                    blocked.add(
                                            new BackupPolicyView.Blocked(
                                                    volume.name(),
                                                    problem,
                                                    schedule.isEmpty()
                                                            && coverage.delay(volume).isEmpty())));
        }
        blocked.sort(Comparator.comparing(each -> !each.unscheduled()));
        return new BackupPolicyView(
                policy,
                volumes.size(),
                backedUp,
                own,
                blocked.size(),
                blocked.stream().limit(MAX_PROBLEMS).toList());
    }

    private boolean hasBackup(Volume volume, Schedule schedule) {
        return plan.backups().chainsOf(schedule).stream()
                .anyMatch(chain -> chain.volume().equals(volume.id()) && !chain.kept().isEmpty());
    }

    /** In any store of its schedules and policies. */
    Optional<Problem> problem(Volume volume) {
        return Stream.concat(
                        plan.backups().schedulesOf(volume.id()).stream().map(Schedule::store),
                        plan.backups().policies().values().stream()
                                .filter(policy -> policy.matches(volume.lifecycle().labels()))
                                .map(BackupPolicy::store))
                .flatMap(store -> problem(volume, store).stream())
                .findFirst();
    }

    private Optional<Problem> problem(Volume volume, String store) {
        Optional<Schedule> schedule = coverage.schedule(volume, store);
        return schedule.isPresent()
                ? plan.pause(schedule.get())
                        .or(() -> workers.problem(BackupPlan.subjectOf(schedule.get())))
                : coverage.delay(volume).or(() -> coverage.obstacle(volume, store));
    }
}
