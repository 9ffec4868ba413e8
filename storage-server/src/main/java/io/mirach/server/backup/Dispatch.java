package io.mirach.server.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobId;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Coverage;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.time.AgreedTime;
import io.mirach.server.time.ClusterClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Answers backup workers. The leader plans only when one asks, so no snapshot is taken that nobody
 * would read. Their steps get no audit records, which would push out those of people. Thread-safe;
 * never blocks.
 */
public final class Dispatch {
    private static final long POLICIES_EVERY_MS = 1_000;
    private static final long DELETED_EVERY_MS = 10_000;

    private final AtomicLong policiesAtMs = new AtomicLong();
    private final AtomicLong lapsesAtMs = new AtomicLong();
    private final AtomicLong deletedAtMs = new AtomicLong();
    private final Shortlist shortlist = new Shortlist();
    private final MetaGroup meta;
    private final ClusterMap map;
    private final ClusterClock clock;
    private final Function<ClusterImage, List<PlacementGroupId>> lostWrites;
    private final Workers workers =
            new Workers(() -> TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime()));

    /**
     * @param lostWrites the groups that have lost acknowledged writes without a recovery
     */
    public Dispatch(
            MetaGroup meta,
            ClusterMap map,
            ClusterClock clock,
            Function<ClusterImage, List<PlacementGroupId>> lostWrites) {
        this.meta = meta;
        this.map = map;
        this.clock = clock;
        this.lostWrites = lostWrites;
    }

    public Workers workers() {
        return workers.in(meta.begunTerm());
    }

    public BackupPlan plan() {
        MetaState state = meta.state();
        ClusterImage image = state.image().orElseGet(map::image);
        return new BackupPlan(
                state.backups(),
                image,
                clock.time(),
                RecoveryHold.of(image, state.recovery(), state.moves())
                        .with(lostWrites.apply(image)));
    }

    /** Notes what a worker runs; returns the jobs that it should give up. */
    public List<JobId> heard(WorkRequest request) {
        BackupPlan plan = plan();
        workers()
                .heard(
                        request.worker(),
                        request.running().stream().filter(job -> plan.wants(job.id())).toList());
        return request.running().stream()
                .map(WorkRequest.Running::id)
                .filter(job -> !plan.wants(job))
                .toList();
    }

    /** Completes when the plan may be another, and at the latest after that time. */
    public CompletableFuture<?> news(long timeoutMs) {
        CompletableFuture<Boolean> told = workers().news();
        boolean usesBackups = !meta.state().backups().stores().isEmpty();
        long version = map.image().version();
        CompletableFuture<ClusterImage> changed =
                map.await(image -> usesBackups && image.version() > version, timeoutMs);
        return CompletableFuture.anyOf(told, changed).handle((any, late) -> changed.cancel(false));
    }

    /** New jobs for a worker that was heard. */
    public CompletableFuture<List<WorkView.Given>> jobs(String worker) {
        return CompletableFuture.allOf(endLapses(), applyPolicies(), expireDeleted())
                .thenCombine(planned(worker), (applied, jobs) -> jobs);
    }

    private static boolean takesTurn(AtomicLong lastAtMs, long everyMs, long nowMs) {
        long lastMs = lastAtMs.get();
        return Math.abs(nowMs - lastMs) >= everyMs && lastAtMs.compareAndSet(lastMs, nowMs);
    }

    private CompletableFuture<?> expireDeleted() {
        AgreedTime time = clock.time();
        return propose(
                takesTurn(deletedAtMs, DELETED_EVERY_MS, time.nowMs())
                        ? new RetentionClock(meta.state(), time).expiryOfDeleted()
                        : Optional.empty());
    }

    private CompletableFuture<?> endLapses() {
        AgreedTime time = clock.time();
        return propose(
                takesTurn(lapsesAtMs, POLICIES_EVERY_MS, time.toSchedule())
                        ? new RetentionClock(meta.state(), time).endOfLapses(Scheduler::randomId)
                        : Optional.empty());
    }

    private CompletableFuture<?> propose(Optional<BackupChange> change) {
        return change.isEmpty()
                ? CompletableFuture.completedFuture(change)
                : meta.propose(new BackupCommand(change.get())).thenRun(workers()::tell);
    }

    /** It compares states, so it misses no way in which a volume, tag or key can come or go. */
    private CompletableFuture<?> applyPolicies() {
        BackupPlan plan = plan();
        long nowMs = plan.time().toSchedule();
        RetentionClock retention = new RetentionClock(meta.state(), plan.time());
        List<VolumeId> outdated =
                takesTurn(policiesAtMs, POLICIES_EVERY_MS, nowMs)
                        ? new Coverage(plan.backups()).outdated(plan.image())
                        : List.of();
        if (outdated.isEmpty()) {
            return CompletableFuture.completedFuture(outdated);
        }
        var change = new BackupChange.ApplyPolicies(outdated, nowMs, Scheduler.randomId());
        return meta.propose(new BackupCommand(retention.toLog(change))).thenRun(workers()::tell);
    }

    private CompletableFuture<List<WorkView.Given>> planned(String worker) {
        BackupPlan plan = plan();
        List<CompletableFuture<Optional<WorkView.Given>>> coming =
                workers()
                        .pick(
                                worker,
                                due(plan),
                                due -> due.schedule().map(plan::isSealed).orElse(true))
                        .stream()
                        .map(
                                due ->
                                        due.schedule()
                                                .map(schedule -> backUp(worker, due.id(), schedule))
                                                .orElseGet(
                                                        () ->
                                                                CompletableFuture.completedFuture(
                                                                        given(due))))
                        .toList();
        return CompletableFuture.allOf(coming.toArray(CompletableFuture[]::new))
                .thenApply(
                        all ->
                                coming.stream()
                                        .flatMap(each -> Scheduler.join(each).stream())
                                        .toList());
    }

    private List<BackupPlan.Due> due(BackupPlan plan) {
        List<BackupPlan.Due> due = new ArrayList<>(shortlist.due(plan, workers()));
        due.addAll(new KeySurveys(plan.backups(), workers()).due());
        return due;
    }

    private Optional<WorkView.Given> given(BackupPlan.Due due) {
        return due.job()
                .get()
                .map(
                        job ->
                                job instanceof BackupJob.Follow poll
                                                && workers().isAwaited(due.id().subject())
                                        ? poll.forPromotion()
                                        : job)
                .map(job -> new WorkView.Given(due.id(), job));
    }

    /** Takes the snapshots, or gives out the next attempt once they are taken. */
    private CompletableFuture<Optional<WorkView.Given>> backUp(
            String worker, JobId id, Schedule schedule) {
        BackupChange change =
                schedule.run().isPresent()
                        ? new BackupChange.Attempt(
                                schedule.id(), schedule.run().get().attempt(), worker)
                        : new BackupChange.Begin(
                                schedule.id(), clock.time().toSchedule(), Scheduler.randomId());
        return meta.propose(new BackupCommand(change))
                .thenApply(
                        reply -> {
                            Optional<BackupJob> job =
                                    reply.id() == 0
                                            ? Optional.empty()
                                            : plan().backUp(schedule.id(), reply.id());
                            if (reply.code().handling() == ErrorCode.Handling.FAIL
                                    && reply.code() != ErrorCode.FENCED) {
                                workers()
                                        .ended(
                                                worker,
                                                id,
                                                Optional.of(
                                                        new Problem(
                                                                reply.code().name(),
                                                                reply.detail(),
                                                                reply.remedy())),
                                                "");
                            } else if (job.isEmpty()) {
                                workers().giveBack(worker, id);
                            }
                            return job.map(
                                    given ->
                                            new WorkView.Given(
                                                    new JobId(id.subject(), id.lane(), reply.id()),
                                                    given));
                        });
    }

    public CompletableFuture<?> report(JobReport report) {
        if (report.step().isEmpty()) {
            workers()
                    .ended(
                            report.worker(),
                            report.job(),
                            report.problem(),
                            report.answer().orElse(""));
            return CompletableFuture.completedFuture(report);
        }
        Optional<JobStep.Abandoned> restart =
                InheritedDamage.instead(meta.state().backups(), report.step().get());
        if (restart.isPresent()) {
            return report(
                            new JobReport(
                                    report.worker(),
                                    report.job(),
                                    Optional.of(restart.get()),
                                    Optional.empty(),
                                    Optional.empty()))
                    .thenRun(
                            () -> {
                                throw Problems.thrown(restart.get().problem());
                            });
        }
        JobStep told = report.step().get();
        if (told instanceof JobStep.Unrestorable failure) {
            if (workers()
                    .anotherMaySucceed(
                            report.worker(), report.job().subject(), failure.problem())) {
                return CompletableFuture.completedFuture(report);
            }
            told =
                    new JobStep.Unrestorable(
                            failure.follower(),
                            failure.attempt(),
                            workers().attributed(report.worker(), failure.problem()));
        }
        AgreedTime time = clock.time();
        return meta.propose(
                        new BackupCommand(
                                new BackupChange.Reported(
                                        report.worker(),
                                        logged(told),
                                        time.nowMs(),
                                        new RetentionClock(meta.state(), time).letsExpire(told))))
                .thenApply(MetaReply::orThrow)
                .thenRun(
                        () -> {
                            // These end the attempt, so its job may be cancelled before it tells
                            // how it ended.
                            if (report.step().get() instanceof JobStep.Published) {
                                workers().forget(report.job().subject());
                            } else if (report.step().get() instanceof JobStep.Abandoned step) {
                                workers()
                                        .ended(
                                                report.worker(),
                                                report.job(),
                                                Optional.of(step.problem()),
                                                "");
                            }
                        });
    }

    /** On the leader's own behalf. If it is refused, the daily verification finds the same. */
    public void verify(BackupChange order) {
        meta.propose(new BackupCommand(order)).thenRun(() -> workers().tell());
    }

    private static JobStep logged(JobStep step) {
        return step instanceof JobStep.Complete done
                ? new JobStep.Decided(done.schedule(), done.attempt())
                : step;
    }
}
