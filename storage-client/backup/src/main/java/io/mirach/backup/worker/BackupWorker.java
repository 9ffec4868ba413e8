package io.mirach.backup.worker;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.Problems;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.client.MirachClientConfig;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks for jobs, and runs each on a thread of its own. The leader limits their number. Thread-safe.
 */
public final class BackupWorker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupWorker.class);
    private static final Duration AFTER_FAILURE = Duration.ofMillis(500);
    // Each refusal is noted in the audit log.
    private static final Duration AFTER_REFUSAL = Duration.ofSeconds(10);

    private final String name;
    private final LeaderLink leader;
    private final Workshop shop;
    private final Clock clock;
    private final ThreadFactory threads;
    private final Map<RunningJob, Thread> running = new ConcurrentHashMap<>();
    private final Thread asking;

    BackupWorker(
            String name, LeaderLink leader, Workshop shop, Clock clock, ThreadFactory threads) {
        this.name = name;
        this.leader = leader;
        this.shop = shop;
        this.clock = clock;
        this.threads = threads;
        this.asking = threads.newThread(this::ask);
    }

    /**
     * @param nodes where the API is served at present; never none
     */
    public static BackupWorker start(
            WorkerConfig config,
            String name,
            String host,
            Supplier<List<HttpEndpoint>> nodes,
            Credentials credentials,
            Clock clock) {
        // An owner of its own: the gateway's clients must not get at a volume that it fills.
        MirachClientConfig client =
                MirachClientConfig.of(
                                nodes.get().stream().map(HttpEndpoint::toString).toList(),
                                name,
                                host + JobStep.Claimed.HOST_MARK,
                                UUID.randomUUID().toString())
                        .with(credentials);
        return new BackupWorker(
                        name,
                        new LeaderLink(nodes, credentials),
                        new Workshop(config, client),
                        clock,
                        new DefaultThreadFactory("backup", true))
                .start();
    }

    BackupWorker start() {
        asking.start();
        return this;
    }

    private void ask() {
        ErrorCode last = ErrorCode.OK;
        try {
            while (!Thread.interrupted()) {
                try {
                    take(
                            leader.work(
                                    new WorkRequest(
                                            name,
                                            running.keySet().stream()
                                                    .map(RunningJob::told)
                                                    .toList())));
                    last = ErrorCode.OK;
                } catch (RuntimeException e) {
                    MirachException failure = FutureFailure.named(e);
                    if (failure.code() != last && !asking.isInterrupted()) {
                        LOG.warn(
                                "the backup worker gets no work: {} {}",
                                failure.getMessage(),
                                failure.code() == ErrorCode.UNREACHABLE ? "" : failure.remedy());
                    }
                    boolean refused =
                            failure.code() == last && last.handling() == ErrorCode.Handling.FAIL;
                    last = failure.code();
                    LeaderLink.pause(refused ? AFTER_REFUSAL : AFTER_FAILURE);
                }
            }
        } catch (InterruptedException closed) {
            LOG.debug("the backup worker ends");
        } finally {
            running.values().forEach(Thread::interrupt);
            shop.close();
        }
    }

    private void take(WorkView work) {
        running.forEach(
                (job, thread) -> {
                    if (work.cancelled().contains(job.told().id())) {
                        running.remove(job);
                        thread.interrupt();
                    }
                });
        for (WorkView.Given given : work.jobs()) {
            RunningJob job = new RunningJob(name, given.id(), leader, shop);
            Thread thread = threads.newThread(() -> runAndReport(job, given));
            running.put(job, thread);
            thread.start();
        }
    }

    private void runAndReport(RunningJob job, WorkView.Given given) {
        try {
            Optional<String> answer = Optional.empty();
            Optional<Problem> problem = Optional.empty();
            try (job) {
                answer = run(job, given.job());
            } catch (RuntimeException | LinkageError e) {
                if (!running.containsKey(job)) {
                    return;
                }
                LOG.warn(
                        "job {} has failed: {}",
                        given.id().subject(),
                        e.toString(),
                        e instanceof MirachException ? null : e);
                problem = Optional.of(Problems.of(FutureFailure.named(e)));
            }
            leader.report(new JobReport(name, given.id(), Optional.empty(), problem, answer));
        } catch (InterruptedException | MirachException e) {
            LOG.debug("job {} ends without a report", given.id().subject(), e);
        } finally {
            running.remove(job);
        }
    }

    /** Returns the answer to a question. */
    private Optional<String> run(RunningJob job, BackupJob what) throws InterruptedException {
        if (what instanceof BackupJob.BackUp backup) {
            new BackingUp(shop, job, backup).run(clock.millis());
        } else if (what instanceof BackupJob.Describe describe) {
            Describing.run(shop, job::log, describe);
        } else if (what instanceof BackupJob.Follow follow) {
            return json(new Following(shop, job, follow).run());
        } else if (what instanceof BackupJob.ExchangeMarks marks) {
            Marking.exchange(shop, job, marks);
            return json(true);
        } else if (what instanceof BackupJob.MarkReopened marks) {
            Marking.reopened(shop, marks);
            return json(true);
        } else if (what instanceof BackupJob.Upkeep upkeep) {
            job.log(Chores.run(shop, job, upkeep));
        } else {
            return json(Questions.answer(shop, what));
        }
        return Optional.empty();
    }

    private static Optional<String> json(Object answer) {
        return Optional.of(Json.mapper().valueToTree(answer).toString());
    }

    /** Waits for nothing: other workers go on from the log. */
    @Override
    public void close() {
        asking.interrupt();
    }
}
