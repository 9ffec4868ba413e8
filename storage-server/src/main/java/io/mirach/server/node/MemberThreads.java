package io.mirach.server.node;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads for a cluster member's work beside the data path. Thread-safe. */
final class MemberThreads implements AutoCloseable {
    private static final long END_SECONDS = 5;

    final ScheduledThreadPoolExecutor map = thread("mirach-map");
    final ScheduledThreadPoolExecutor node = thread("mirach-node");
    final ScheduledThreadPoolExecutor reconcile = thread("mirach-reconcile");
    final ScheduledThreadPoolExecutor count = thread("mirach-count");
    final ScheduledThreadPoolExecutor keys = thread("mirach-keys");
    final ScheduledThreadPoolExecutor history = thread("mirach-history");
    final ExecutorService forwarding =
            Executors.newFixedThreadPool(2, new DefaultThreadFactory("mirach-forward", true));

    private static ScheduledThreadPoolExecutor thread(String name) {
        ScheduledThreadPoolExecutor thread =
                new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory(name, true));
        thread.setRemoveOnCancelPolicy(true);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return thread;
    }

    /** Interrupts them and does not wait. */
    void stop() {
        for (ExecutorService thread :
                List.of(reconcile, node, map, count, keys, history, forwarding)) {
            thread.shutdownNow();
        }
    }

    @Override
    public void close() {
        stop();
        try {
            node.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
