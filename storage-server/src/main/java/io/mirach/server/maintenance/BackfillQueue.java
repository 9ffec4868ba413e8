package io.mirach.server.maintenance;

import io.mirach.raft.LogPosition;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings up the replicas of one data dir, one at a time, those of the groups with the fewest copies
 * first. What breaks off is taken up again, as Raft tells of the replica every second for as long
 * as it lags. Thread-safe.
 */
final class BackfillQueue {
    private static final Logger LOG = LoggerFactory.getLogger(BackfillQueue.class);
    private static final long SWEEP_SECONDS = 30;

    private final Backfills.Dir dir;
    private final Backfills.Node node;
    private final ScheduledExecutorService thread;
    private final ScheduledExecutorService syncs;
    private final Map<UUID, BackfillJob> jobs = new ConcurrentHashMap<>();
    private final AtomicBoolean woken = new AtomicBoolean();

    BackfillQueue(Backfills.Dir dir, Backfills.Node node) {
        this.dir = dir;
        this.node = node;
        this.thread = Backfills.threads("backfill", dir, 1);
        this.syncs = Backfills.threads("backfill-sync", dir, 1);
        // The first heartbeat has to say which are mixed.
        dir.host().groups().forEach(this::job);
        thread.scheduleWithFixedDelay(this::sweep, SWEEP_SECONDS, SWEEP_SECONDS, TimeUnit.SECONDS);
    }

    private BackfillJob job(UUID group) {
        return jobs.computeIfAbsent(group, id -> new BackfillJob(dir, id, node, this::mustGiveWay));
    }

    void needed(UUID group, LogPosition firstAvailable) {
        job(group).told(firstAvailable);
        if (woken.compareAndSet(false, true)) {
            try {
                thread.execute(this::work);
            } catch (RejectedExecutionException e) {
                LOG.debug("stopping; {} is brought up after the next start", group);
            }
        }
    }

    Stream<NodeHeartbeat.Backfill> progress() {
        return jobs.values().stream().flatMap(job -> job.progress().stream());
    }

    void stop() {
        thread.shutdown();
    }

    void awaitEnd(long nanos) throws InterruptedException {
        if (!thread.awaitTermination(nanos, TimeUnit.NANOSECONDS)) {
            LOG.warn("a backfill in data dir {} takes long to break off", dir.dataDir());
        }
    }

    // ---- On the thread ----

    private void work() {
        woken.set(false);
        while (!thread.isShutdown()) {
            Optional<BackfillJob> next =
                    jobs.values().stream()
                            .filter(BackfillJob::isDue)
                            .min(
                                    Comparator.comparing(BackfillJob::keepsFailing)
                                            .thenComparingInt(BackfillJob::rank)
                                            .thenComparing(job -> !job.isMixed()));
            if (next.isEmpty()) {
                return;
            }
            next.get().run(syncs);
        }
    }

    private boolean mustGiveWay(BackfillJob running) {
        return thread.isShutdown()
                || jobs.values().stream()
                        .anyMatch(
                                job ->
                                        job.rank() < running.rank()
                                                && job.isDue()
                                                && !job.keepsFailing());
    }

    private void sweep() {
        jobs.values().removeIf(job -> !job.wasToldWithin(SWEEP_SECONDS));
    }
}
