package io.mirach.server.admin.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobId;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Doubt;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.backup.Workers;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.DoubtCommand;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.time.AgreedTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the parts of this package share, for one request. */
public final class BackupDesk {
    // Below the time for which nodes and the CLI wait for an answer.
    private static final long QUESTION_MS = 60_000;
    private static final long POLL_MS = 1_000;
    private static final long IDLE_POLL_MS = 5_000;

    private final MetaLeader leader;
    private final Dispatch dispatch;

    public BackupDesk(MetaLeader leader, Dispatch dispatch) {
        this.leader = leader;
        this.dispatch = dispatch;
    }

    /** Waits a moment if there is nothing to do. */
    public WorkView work(WorkRequest request) {
        requireWorker(request.worker());
        Exchange.endWithCaller();
        List<JobId> cancelled = dispatch.heard(request);
        long endNanos =
                Scheduler.nanoTime()
                        + TimeUnit.MILLISECONDS.toNanos(
                                backups().stores().isEmpty() ? IDLE_POLL_MS : POLL_MS);
        while (true) {
            long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - Scheduler.nanoTime());
            CompletableFuture<?> news = dispatch.news(Math.max(1, leftMs));
            List<WorkView.Given> jobs =
                    MetaLeader.join(dispatch.jobs(request.worker()), MetaLeader.CHANGE_TIMEOUT_MS);
            if (!jobs.isEmpty() || !cancelled.isEmpty() || leftMs <= 0) {
                return new WorkView(jobs, cancelled);
            }
            MetaLeader.join(news, MetaLeader.CHANGE_TIMEOUT_MS);
        }
    }

    public void report(JobReport report) {
        requireWorker(report.worker());
        if (report.step().orElse(null) instanceof JobStep.Unexpected found) {
            // The job fails on these backups. Its next try knows them.
            frozen(found.backup().chain())
                    .filter(chain -> verifies(report.job(), chain))
                    .ifPresent(chain -> dispatch.verify(verification(chain, Optional.empty())));
        }
        MetaLeader.join(dispatch.report(report), MetaLeader.CHANGE_TIMEOUT_MS);
    }

    private static boolean verifies(JobId job, Chain chain) {
        return Stream.of(BackupJob.Chore.VERIFY, BackupJob.Chore.VERIFY_SHARE)
                .anyMatch(chore -> BackupPlan.subjectOf(chain, chore).equals(job.subject()));
    }

    Optional<Chain> frozen(UUID id) {
        return Optional.ofNullable(backups().chains().get(id))
                .filter(chain -> chain.phase() == Chain.Phase.FROZEN);
    }

    /** With the backups that the store has, which the cluster may have forgotten. */
    BackupChange.VerifyFrozen verification(Chain frozen, Optional<Long> number) {
        return new BackupChange.VerifyFrozen(
                frozen.id(), backupsOf(frozen).stream().map(BackupDesk::kept).toList(), number);
    }

    private static Chain.Kept kept(BackupView stored) {
        return new Chain.Kept(
                stored.number(),
                stored.takenAtMs(),
                stored.sizeBytes(),
                stored.dataBytes(),
                stored.addedBytes(),
                stored.lockedUntilMs(),
                false,
                stored.verifiedAtMs(),
                stored.damaged());
    }

    private void requireWorker(String name) {
        // Some jobs delete objects before they log a step.
        leader.requireLevel(ClusterLevel.OLDEST_SERVING, "a backup worker");
        Caller caller = leader.caller();
        if (caller.role() != Role.ANYONE
                && leader.security()
                        .trust()
                        .ofKey(caller.digest())
                        .filter(grant -> grant.runsBackups() && grant.name().equals(name))
                        .isEmpty()) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN,
                            caller.described() + " is not the backup worker '" + name + "'")
                    .withRemedy(
                            "run 'mirach gateway add "
                                    + ShellWord.of(name)
                                    + " --backups --replace', then the command that it prints");
        }
    }

    /** As this caller may see them. */
    public BackupReports reports() {
        leader.awaitReady();
        return reportsAsKnown();
    }

    /** The same without waiting for a new leader to catch up. */
    public BackupReports reportsAsKnown() {
        return new BackupReports(dispatch.plan(), workers(), leader.caller().tenant());
    }

    MetaLeader leader() {
        return leader;
    }

    Workers workers() {
        return dispatch.workers();
    }

    /** Waits, since a node that has just started knows only its own clock. */
    AgreedTime time() {
        leader.awaitReady();
        return dispatch.plan().time();
    }

    Backups backups() {
        leader.awaitReady();
        return leader.state().backups();
    }

    Volume volume(String name) {
        return leader.readyImage()
                .volumeNamed(name)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_VOLUME,
                                        "there is no volume '" + name + "'"));
    }

    /**
     * A chain's backups, the oldest first. A recovered meta group may have missed some backups and
     * expiries, so the store is asked about a frozen chain.
     */
    List<BackupView> backupsOf(Chain chain) {
        List<BackupView> logged = chain.kept().stream().map(BackupReports::view).toList();
        if (chain.phase() != Chain.Phase.FROZEN) {
            return logged;
        }
        BackupView[] stored;
        try {
            stored =
                    ask(
                            new BackupJob.ListBackups(backups().store(chain.store()), chain.id()),
                            BackupView[].class);
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NO_SUCH_BACKUP) {
                return logged;
            }
            throw Problems.thrown(reports().told(Problems.of(e)));
        }
        // Only the log knows the results of verifications.
        Map<Long, BackupView> byNumber =
                logged.stream().collect(Collectors.toMap(BackupView::number, each -> each));
        return Stream.of(stored)
                .map(each -> each.damaged() ? each : byNumber.getOrDefault(each.number(), each))
                .toList();
    }

    /**
     * Has a backup verified that could not be opened, which marks it or replaces its key object.
     */
    void suspect(Chain chain, long number) {
        if (!leader.isDryRun()
                && chain.kept().stream()
                        .anyMatch(kept -> kept.number() == number && !kept.damaged())) {
            dispatch.verify(new BackupChange.OrderVerification(new BackupId(chain.id(), number)));
        }
    }

    long change(BackupChange change) {
        long id = leader.change(new BackupCommand(change)).id();
        workers().tell();
        return id;
    }

    /** Before a follower is stopped: a suspended one's volumes then open as they are. */
    void markIfSuspended(Follower follower) {
        if (follower.phase() == Follower.Phase.SUSPENDED) {
            mark(follower.volumes(), Doubt.Cause.HALF_RESTORED);
        }
    }

    void mark(List<VolumeId> volumes, Doubt.Cause cause) {
        // A dry run would end here, before the change that it is about.
        if (leader.level().inForce() >= ClusterLevel.SAFE_DEFAULTS && !leader.isDryRun()) {
            leader.change(new DoubtCommand.Mark(volumes, cause));
        }
    }

    <T> T ask(BackupJob question, Class<T> answer) {
        return ask(question, Optional.empty(), answer);
    }

    /** Has a worker answer, since only workers reach stores and keys. */
    <T> T ask(BackupJob question, Optional<String> worker, Class<T> answer) {
        leader.awaitReady();
        CompletableFuture<String> asked = workers().ask(question, worker);
        try {
            for (long waitedMs = 0; !awaits(asked); waitedMs += POLL_MS) {
                requireWorkers(waitedMs);
                if (waitedMs > QUESTION_MS) {
                    throw new MirachException(
                                    ErrorCode.TIMEOUT, "the backup worker has not answered in time")
                            .withRemedy("repeat the command; see the worker's log");
                }
                leader.awaitReady();
            }
            return Json.mapper().readValue(MetaLeader.join(asked, POLL_MS), answer);
        } catch (JsonProcessingException e) {
            throw new MirachException(
                    ErrorCode.MALFORMED, "the backup worker's answer cannot be read", e);
        } finally {
            asked.cancel(false);
        }
    }

    /** Fails as {@link #ask} does if no worker runs. */
    void awaitWorker() {
        for (long waitedMs = 0; workers().alive().isEmpty(); waitedMs += POLL_MS) {
            requireWorkers(waitedMs);
            awaits(new CompletableFuture<>());
        }
    }

    private void requireWorkers(long waitedMs) {
        // A worker that runs asks within that time.
        if (workers().areMissing()
                || (workers().alive().isEmpty() && waitedMs > 3 * IDLE_POLL_MS)) {
            throw noWorker();
        }
    }

    /** Whether it ends within a second. */
    static boolean awaits(CompletableFuture<?> future) {
        return MetaLeader.join(
                Scheduler.completeOnTimeout(
                        future.handle((result, failure) -> true),
                        false,
                        POLL_MS,
                        TimeUnit.MILLISECONDS),
                MetaLeader.CHANGE_TIMEOUT_MS);
    }

    MirachException noWorker() {
        return noWorker(
                leader.state().security().map(known -> known.trust().gateways(Grant::runsBackups)));
    }

    /**
     * @param authorized the gateways that may run backups; empty if authentication is disabled
     */
    static MirachException noWorker(Optional<Set<String>> authorized) {
        MirachException none =
                new MirachException(ErrorCode.NO_BACKUP_WORKER, "no backup worker runs");
        if (authorized.isEmpty()) {
            return none.withRemedy(
                    "start a gateway that has a section 'backups'; see docs/backup.md");
        }
        if (authorized.get().isEmpty()) {
            return new MirachException(
                            ErrorCode.NO_BACKUP_WORKER,
                            "no backup worker runs, and no gateway is authorized to be one")
                    .withRemedy(
                            "run 'mirach backup setup' on a node. To authorize a gateway that has a section 'backups', run 'mirach gateway add NAME --backups --replace', then the command that it prints");
        }
        return none.withRemedy(
                "start the worker's service (mirach-backup, or mirach-gateway with a section 'backups'), or read its log; 'mirach access ls' lists the workers");
    }
}
