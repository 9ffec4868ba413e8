package io.mirach.raft.ratis;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads on which a host changes files, apart from those of its logs and of Ratis. */
@NullMarked
record HostThreads(
        ExecutorService management,
        ExecutorService checkpoints,
        ScheduledExecutorService histories) {
    private static final Logger LOG = LoggerFactory.getLogger(HostThreads.class);

    // A disk that hangs must not keep its node from stopping.
    private static final long END_NANOS = TimeUnit.SECONDS.toNanos(10);

    static HostThreads of(String host) {
        return new HostThreads(
                Executors.newSingleThreadExecutor(named("mirach-groups-" + host)),
                Executors.newSingleThreadExecutor(named("mirach-checkpoint-" + host)),
                Executors.newSingleThreadScheduledExecutor(named("mirach-history-" + host)));
    }

    private static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** Waits for their last tasks, since the directory may be opened again or unmounted next. */
    void awaitEnd() {
        long deadline = System.nanoTime() + END_NANOS;
        try {
            for (ExecutorService thread : List.of(management, checkpoints, histories)) {
                if (!thread.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    LOG.warn("A closed Raft host still waits for its disk");
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
