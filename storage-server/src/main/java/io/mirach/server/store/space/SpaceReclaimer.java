package io.mirach.server.store.space;

import io.mirach.protocol.scheduler.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the space of deleted blocks back to the disk, on one thread per data dir, one task at a
 * time. Its queue is bounded by the number of column families: each has few tasks in it.
 */
public final class SpaceReclaimer {
    /** The number of {@link #copiers}. */
    public static final int COPIERS = 2;

    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

    private final ScheduledExecutorService executor;
    private final ExecutorService copiers;
    // Confined to its thread.
    private final Set<BooleanSupplier> turns = new LinkedHashSet<>();

    public SpaceReclaimer(Path dir) {
        this.executor = Scheduler.timer("store-reclaim-" + dir.getFileName());
        this.copiers =
                Scheduler.workers(
                        COPIERS,
                        Duration.ofMinutes(1),
                        new LinkedBlockingQueue<>(),
                        task -> Scheduler.daemon("store-move-" + dir.getFileName(), task));
    }

    /**
     * Threads that copy data while the reclaimer changes records. It waits for what it gives them.
     */
    public Executor copiers() {
        return copiers;
    }

    /**
     * Runs {@code task} later. A failure is logged: what it should free is found again at start.
     */
    public void submit(String what, Runnable task) {
        submit(what, task, Duration.ZERO);
    }

    /** The same, not before a time has passed. */
    public void submit(String what, Runnable task, Duration pause) {
        try {
            executor.schedule(
                    () -> {
                        try {
                            task.run();
                        } catch (RuntimeException e) {
                            LOG.warn("cannot free space of {}; tried again at start", what, e);
                        }
                    },
                    pause.toNanos(),
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("stopping; space of {} is freed after the next start", what);
        }
    }

    /**
     * Queues a job that takes space over many tasks, and frees it only at its end. Several at once
     * would fill the disk. On the reclaimer's thread.
     *
     * @param wantsTurn identifies the job; it leaves the queue once this is false
     */
    public boolean takeTurn(BooleanSupplier wantsTurn) {
        turns.removeIf(each -> !each.getAsBoolean());
        turns.add(wantsTurn);
        return turns.iterator().next().equals(wantsTurn);
    }

    /** Takes no further tasks and forgets those that wait. */
    public void stop() {
        executor.shutdownNow();
        // Not their tasks: the reclaimer may be waiting for one.
        copiers.shutdown();
    }

    /** Waits for the task under way. Column families must be closing, so that it is cut short. */
    public void awaitEnd() {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    if (executor.awaitTermination(1, TimeUnit.MINUTES)
                            && copiers.awaitTermination(1, TimeUnit.MINUTES)) {
                        return;
                    }
                    LOG.warn("still waiting for a compaction to end");
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
