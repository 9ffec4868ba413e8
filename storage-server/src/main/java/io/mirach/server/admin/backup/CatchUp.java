package io.mirach.server.admin.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.SourceState;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.metadata.backup.Follower;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Brings a standby up to date for its promotion, by a job that begins after the request. Only a
 * store that answers no worker excuses that. A failed job does not show this, since it may have
 * failed at one object, so each worker also probes the store.
 */
final class CatchUp {
    // Longer than a dead worker counts as alive, and shorter than callers wait for an answer.
    private static final int LIMIT_SECONDS = 40;

    private final BackupDesk desk;
    private final Follower standby;
    private final Map<String, CompletableFuture<String>> probes = new TreeMap<>();
    private boolean answered;
    private String outage = "it has not answered for " + LIMIT_SECONDS + " s";

    CatchUp(BackupDesk desk, Follower standby) {
        this.desk = desk;
        this.standby = standby;
    }

    /** Why the store counts as unreachable. */
    String outage() {
        return outage;
    }

    /** Empty if the store is unreachable. Fails with VOLUME_NOT_READY if it needs more time. */
    Optional<SourceState> run() {
        desk.awaitWorker();
        String subject = BackupPlan.subjectOf(standby);
        // Every worker gets a try, whatever failed before.
        desk.workers().forget(subject);
        CompletableFuture<String> job = desk.workers().nextJob(subject);
        boolean kept = false;
        try {
            desk.workers().alive().forEach(worker -> probes.put(worker, probe(worker)));
            int seconds = 0;
            while (!BackupDesk.awaits(job) && ++seconds < LIMIT_SECONDS) {
                requireStandbyAndWorker();
                // The store may be back by now.
                probes.replaceAll(
                        (worker, last) -> last.isDone() && !hasAnswered() ? probe(worker) : last);
            }
            if (!job.isDone()) {
                if (isUnreachable()) {
                    return Optional.empty();
                }
                desk.workers().keep(subject, job);
                kept = true;
                throw notReady();
            }
            try {
                return Optional.of(stateIn(Scheduler.join(job)));
            } catch (CompletionException e) {
                MirachException failure = FutureFailure.named(e);
                if (!isOutage(failure)) {
                    throw failure;
                }
                CompletableFuture<?> all =
                        CompletableFuture.allOf(probes.values().toArray(CompletableFuture[]::new));
                while (!hasAnswered() && !BackupDesk.awaits(all) && ++seconds < LIMIT_SECONDS) {
                    requireStandbyAndWorker();
                }
                if (!isUnreachable()) {
                    throw failure;
                }
                outage = String.valueOf(failure.getMessage());
                return Optional.empty();
            }
        } finally {
            if (!kept) {
                job.cancel(false);
            }
            probes.values().forEach(probe -> probe.cancel(false));
        }
    }

    static MirachException notReady() {
        return new MirachException(ErrorCode.VOLUME_NOT_READY, "the standby is still catching up")
                .withRemedy("repeat the command, or add --now");
    }

    private void requireStandbyAndWorker() {
        desk.backups().follower(standby.id());
        desk.awaitWorker();
    }

    /** An empty page of chains needs no key. */
    private CompletableFuture<String> probe(String worker) {
        return desk.workers()
                .ask(
                        new BackupJob.ListChains(
                                desk.backups().store(standby.store()), Optional.empty(), 0),
                        Optional.of(worker));
    }

    private boolean hasAnswered() {
        answered |=
                probes.values().stream()
                        .anyMatch(
                                probe ->
                                        probe.handle(
                                                        (page, e) ->
                                                                e == null
                                                                        || !isOutage(
                                                                                FutureFailure.named(
                                                                                        e)))
                                                .getNow(false));
        return answered;
    }

    private boolean isUnreachable() {
        List<String> alive = desk.workers().alive();
        return !hasAnswered() && !alive.isEmpty() && probes.keySet().containsAll(alive);
    }

    private static boolean isOutage(MirachException failure) {
        return failure.code() == ErrorCode.STORE_FAILED
                && !failure.remedy().equals(Problem.THROTTLING);
    }

    private static SourceState stateIn(String answer) {
        try {
            return Json.mapper().readValue(answer, SourceState.class);
        } catch (JsonProcessingException e) {
            throw new MirachException(
                    ErrorCode.MALFORMED, "the backup worker's answer cannot be read", e);
        }
    }
}
