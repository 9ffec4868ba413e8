package io.mirach.server.backup;

import io.mirach.admin.backup.JobProgress;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobId;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.metadata.backup.Schedule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What the meta leader has heard from backup workers. No log holds it. It keeps work from being
 * done twice, and gives each request the answer of a job that began after it. Thread-safe.
 */
public final class Workers {
    private static final long SILENCE_MS = 30_000;
    private static final long FIRST_RETRY_MS = 1_000;
    private static final long LAST_RETRY_MS = 60_000;
    private static final long REPEAT_MS = 3_000;
    private static final long REMEMBER_MS = 3_600_000;
    // Every JSON reader keeps such a number exact.
    private static final long MAX_ATTEMPT = 1L << 53;
    // More than the HTTP server lets wait, which shares its places among callers.
    private static final int MAX_QUESTIONS = 1024;

    /** Of one worker. Each has a thread and a manifest, so stores' lanes must not add up freely. */
    static final int MAX_JOBS = 48;

    /** Failures that may be due to one worker's keys, credentials or release. */
    private static final Set<ErrorCode> LOCAL =
            Set.of(
                    ErrorCode.NO_SUCH_KEY,
                    ErrorCode.KEY_UNAVAILABLE,
                    ErrorCode.STORE_FAILED,
                    ErrorCode.UNSUPPORTED_VERSION);

    private record Heard(long atMs, Map<JobId, JobProgress> running) {}

    /**
     * How the last job of a subject has ended.
     *
     * @param retryMs how long the next one waits after a problem
     * @param failed the workers that leave the next one to the others
     */
    private record Outcome(
            long atMs,
            long retryMs,
            Optional<Problem> problem,
            Set<String> failed,
            String answer) {}

    /**
     * Somebody waits for the end of the next job of a subject.
     *
     * @param question empty if the plan has the job
     * @param worker empty if any will do
     * @param given the job that answers it
     */
    private record Awaited(
            String subject,
            Optional<BackupJob> question,
            Optional<String> worker,
            AtomicReference<Optional<JobId>> given,
            CompletableFuture<String> answer) {}

    /**
     * @param attempt 0 for a backup
     */
    private record Picked(long atMs, long attempt) {}

    private record Kept(long atMs, CompletableFuture<String> job) {}

    private final LongSupplier monotonicMs;
    private final Map<String, Kept> kept = new HashMap<>();
    private final Map<String, Heard> heard = new TreeMap<>();
    private final Map<String, Outcome> outcomes = new HashMap<>();
    private final Map<String, Picked> lastPicked = new HashMap<>();
    private final List<Awaited> awaited = new ArrayList<>();
    private CompletableFuture<Boolean> news = new CompletableFuture<>();
    private long term = Long.MIN_VALUE;
    private long listeningSinceMs;

    public Workers(LongSupplier monotonicMs) {
        this.monotonicMs = monotonicMs;
    }

    /** Forgets what was heard in another term. */
    public synchronized Workers in(long present) {
        if (present != term) {
            term = present;
            listeningSinceMs = monotonicMs.getAsLong();
            heard.clear();
            outcomes.clear();
            lastPicked.clear();
        }
        return this;
    }

    public synchronized List<String> alive() {
        long nowMs = monotonicMs.getAsLong();
        heard.values().removeIf(last -> nowMs - last.atMs() > SILENCE_MS);
        return List.copyOf(heard.keySet());
    }

    /** A new leader may just not have heard them yet. */
    public synchronized boolean hasHeardAll() {
        return monotonicMs.getAsLong() - listeningSinceMs > SILENCE_MS;
    }

    public synchronized boolean areMissing() {
        return alive().isEmpty() && hasHeardAll();
    }

    public synchronized Optional<JobProgress> progress(String subject) {
        alive();
        return heard.values().stream()
                .flatMap(last -> last.running().entrySet().stream())
                .filter(job -> job.getKey().subject().equals(subject))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    public synchronized Optional<Problem> problem(String subject) {
        return Optional.ofNullable(outcomes.get(subject)).flatMap(Outcome::problem);
    }

    /** That of the subject's last job, if it succeeded within that time. */
    synchronized Optional<String> answer(String subject, long maxAgeMs) {
        return Optional.ofNullable(outcomes.get(subject))
                .filter(last -> monotonicMs.getAsLong() - last.atMs() <= maxAgeMs)
                .map(Outcome::answer)
                .filter(answer -> !answer.isEmpty());
    }

    /** Completes with the answer, as JSON. Cancel it to withdraw the question. */
    public CompletableFuture<String> ask(BackupJob question, Optional<String> worker) {
        return await("question/" + Scheduler.randomId(), Optional.of(question), worker);
    }

    /** Completes when a job of that subject ends that begins after now, or was just kept. */
    public synchronized CompletableFuture<String> nextJob(String subject) {
        kept.values().stream()
                .filter(each -> monotonicMs.getAsLong() - each.atMs() > REPEAT_MS)
                .forEach(each -> each.job().cancel(false));
        kept.values().removeIf(each -> each.job().isDone());
        Kept last = kept.remove(subject);
        return last != null ? last.job() : await(subject, Optional.empty(), Optional.empty());
    }

    /** For the immediate retry of a request, which could otherwise never outwait a long job. */
    public synchronized void keep(String subject, CompletableFuture<String> job) {
        kept.put(subject, new Kept(monotonicMs.getAsLong(), job));
    }

    private synchronized CompletableFuture<String> await(
            String subject, Optional<BackupJob> question, Optional<String> worker) {
        awaited.removeIf(each -> each.answer().isDone());
        if (awaited.size() >= MAX_QUESTIONS) {
            throw new MirachException(
                    ErrorCode.BACK_PRESSURED, "too many requests wait for a backup worker");
        }
        CompletableFuture<String> answer = new CompletableFuture<>();
        awaited.add(
                new Awaited(
                        subject,
                        question,
                        worker,
                        new AtomicReference<>(Optional.empty()),
                        answer));
        tell();
        return answer;
    }

    /** An earlier failure is neither shown nor delays the next job. */
    public synchronized void forget(String subject) {
        outcomes.remove(subject);
        lastPicked.remove(subject);
        tell();
    }

    /** Completes when there may be work that the map does not show. */
    synchronized CompletableFuture<Boolean> news() {
        return news;
    }

    public synchronized void tell() {
        news.complete(true);
        news = new CompletableFuture<>();
    }

    synchronized void heard(String worker, List<WorkRequest.Running> running) {
        long nowMs = monotonicMs.getAsLong();
        Map<JobId, JobProgress> jobs = new HashMap<>();
        running.forEach(job -> jobs.put(job.id(), job.progress()));
        heard.put(worker, new Heard(nowMs, jobs));
        outcomes.values().removeIf(outcome -> nowMs - outcome.atMs() > REMEMBER_MS);
        lastPicked.values().removeIf(last -> nowMs - last.atMs() > REMEMBER_MS);
    }

    /**
     * What that worker has room for, the longest waiting first. It counts as running until the
     * worker is heard again.
     *
     * @param ready whether it can begin; one that cannot still takes its room
     */
    synchronized List<BackupPlan.Due> pick(
            String worker, List<BackupPlan.Due> planned, Predicate<BackupPlan.Due> ready) {
        alive();
        Heard own = heard.get(worker);
        if (own == null) {
            return List.of();
        }
        awaited.removeIf(each -> each.answer().isDone());
        List<BackupPlan.Due> all = new ArrayList<>(planned);
        awaited.stream()
                .filter(each -> each.worker().orElse(worker).equals(worker))
                .forEach(
                        each ->
                                each.question()
                                        .ifPresent(
                                                question ->
                                                        all.add(
                                                                BackupPlan.Due.of(
                                                                        each.subject(),
                                                                        BackupPlan.Lane.QUESTION,
                                                                        BackupPlan.storeOf(
                                                                                question),
                                                                        () -> question))));

        Set<String> busy = new HashSet<>();
        heard.values()
                .forEach(
                        last ->
                                last.running()
                                        .keySet()
                                        .forEach(
                                                job -> busy.add(BackupPlan.turnOf(job.subject()))));
        List<JobId> admitted = new ArrayList<>(own.running().keySet());
        List<BackupPlan.Due> picked = new ArrayList<>();
        long nowMs = monotonicMs.getAsLong();
        for (BackupPlan.Due due : inTurn(all)) {
            JobId id = due.id();
            boolean unheard =
                    !hasHeardAll()
                            && due.holder()
                                    .filter(holder -> !heard.containsKey(holder))
                                    .isPresent();
            if (unheard
                    || dueSinceMs(due) > nowMs
                    || leavesToOthers(worker, id.subject())
                    || !fits(due, admitted)
                    || !busy.add(BackupPlan.turnOf(id.subject()))) {
                continue;
            }
            admitted.add(id);
            if (ready.test(due)) {
                // Random, since a report may outlast a leader. The log numbers a backup's attempts.
                BackupPlan.Due given =
                        due.schedule().isPresent()
                                ? due
                                : due.numbered(Scheduler.random().nextLong(1, MAX_ATTEMPT));
                picked.add(given);
                lastPicked.put(id.subject(), new Picked(nowMs, given.id().attempt()));
                own.running().put(given.id(), new JobProgress(worker, 0, 0, Optional.empty()));
                awaiting(id.subject()).forEach(each -> each.given().set(Optional.of(given.id())));
            }
        }
        return picked;
    }

    /**
     * The longest waiting first. That goes by the log, so a new leader continues the round. A job
     * that was tried goes to the back, so failing volumes cannot fill a lane.
     */
    synchronized List<BackupPlan.Due> inTurn(List<BackupPlan.Due> all) {
        long nowMs = monotonicMs.getAsLong();
        return all.stream()
                .map(due -> Map.entry(waitsSinceMs(due, nowMs), due))
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .toList();
    }

    private long waitsSinceMs(BackupPlan.Due due, long nowMs) {
        String subject = due.id().subject();
        // Taking the snapshot and the first attempt are one turn.
        boolean begun =
                due.schedule().flatMap(Schedule::run).filter(run -> run.attempt() == 0).isPresent();
        if (begun || awaiting(subject).findAny().isPresent()) {
            return Long.MIN_VALUE;
        }
        Picked last = lastPicked.get(subject);
        long triedMs = Math.max(dueSinceMs(due), last == null ? Long.MIN_VALUE : last.atMs());
        return Math.max(triedMs, nowMs - due.overdueMs());
    }

    /** A store may have half of the jobs that other stores leave. */
    private static boolean fits(BackupPlan.Due due, List<JobId> admitted) {
        String lane = due.id().lane();
        String store = BackupPlan.storeOf(due.id());
        return admitted.stream().filter(job -> job.lane().equals(lane)).count() < due.width()
                && admitted.stream().map(BackupPlan::storeOf).filter(store::equals).count()
                        < MAX_JOBS - admitted.size();
    }

    private long dueSinceMs(BackupPlan.Due due) {
        Outcome last = outcomes.get(due.id().subject());
        return last == null || awaiting(due.id().subject()).findAny().isPresent()
                ? Long.MIN_VALUE
                : last.atMs() + Math.max(last.retryMs(), due.pauseMs());
    }

    private Stream<Awaited> awaiting(String subject) {
        return awaited.stream().filter(each -> each.subject().equals(subject));
    }

    synchronized boolean isAwaited(String subject) {
        return awaiting(subject).findAny().isPresent();
    }

    private Set<String> failedAt(String subject) {
        return Optional.ofNullable(outcomes.get(subject)).map(Outcome::failed).orElse(Set.of());
    }

    private boolean leavesToOthers(String worker, String subject) {
        Set<String> failed = failedAt(subject);
        return failed.contains(worker) && !failed.containsAll(heard.keySet());
    }

    /** Whether a worker that has not tried the job yet may not have that problem. */
    synchronized boolean anotherMaySucceed(String worker, String subject, Problem problem) {
        return LOCAL.contains(Problems.thrown(problem).code())
                && awaiting(subject).allMatch(each -> each.worker().isEmpty())
                && alive().stream()
                        .anyMatch(
                                other ->
                                        !other.equals(worker)
                                                && !failedAt(subject).contains(other));
    }

    /** Names the worker, if there are several and the problem may be its own. */
    synchronized Problem attributed(String worker, Problem problem) {
        return heard.size() > 1 && LOCAL.contains(Problems.thrown(problem).code())
                ? new Problem(
                        problem.code(),
                        "backup worker " + worker + ": " + problem.message(),
                        problem.remedy())
                : problem;
    }

    /** It was picked, but is not running. */
    synchronized void giveBack(String worker, JobId job) {
        Optional.ofNullable(heard.get(worker)).ifPresent(own -> own.running().remove(job));
        tell();
    }

    private boolean isSuperseded(JobId job) {
        Picked last = lastPicked.get(job.subject());
        return last != null && last.attempt() != 0 && last.attempt() != job.attempt();
    }

    synchronized void ended(String worker, JobId job, Optional<Problem> told, String answer) {
        if (isSuperseded(job)) {
            giveBack(worker, job);
            return;
        }
        Optional<Problem> problem = told.map(own -> attributed(worker, own));
        Set<String> failed = new HashSet<>();
        if (told.filter(own -> anotherMaySucceed(worker, job.subject(), own)).isPresent()) {
            failed.addAll(failedAt(job.subject()));
            failed.add(worker);
        }
        giveBack(worker, job);
        long lastRetryMs =
                Optional.ofNullable(outcomes.get(job.subject())).map(Outcome::retryMs).orElse(0L);
        long retryMs =
                problem.isEmpty()
                        ? 0
                        : Math.min(LAST_RETRY_MS, Math.max(FIRST_RETRY_MS, 2 * lastRetryMs));
        String kept = job.subject().startsWith("question/") ? "" : answer;
        if (!kept.isEmpty()) {
            // Answers may be large, so only a turn's last one is kept.
            String turn = BackupPlan.turnOf(job.subject());
            outcomes.keySet().removeIf(subject -> BackupPlan.turnOf(subject).equals(turn));
        }
        outcomes.put(
                job.subject(),
                new Outcome(monotonicMs.getAsLong(), retryMs, problem, failed, kept));
        awaiting(job.subject())
                .filter(each -> Optional.of(job).equals(each.given().get()) && failed.isEmpty())
                .forEach(
                        each ->
                                problem.ifPresentOrElse(
                                        failure ->
                                                each.answer()
                                                        .completeExceptionally(
                                                                Problems.thrown(failure)),
                                        () -> each.answer().complete(answer)));
    }
}
