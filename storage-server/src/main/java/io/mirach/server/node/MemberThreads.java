package io.mirach.server.node;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.keys.KeyService;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The threads for a cluster member's work beside the data path. Thread-safe. */
final class MemberThreads implements AutoCloseable {
    private static final long END_SECONDS = 5;

    final ScheduledExecutorService map = thread("mirach-map");
    final ScheduledExecutorService node = thread("mirach-node");
    final ScheduledExecutorService reconcile = thread("mirach-reconcile");
    final ScheduledExecutorService count = thread("mirach-count");
    final ScheduledExecutorService keys = thread("mirach-keys");
    final ScheduledExecutorService history = thread("mirach-history");
    final ScheduledExecutorService events = thread("mirach-events");
    final ScheduledExecutorService probes = thread("mirach-probes");
    final ExecutorService forwarding =
            Scheduler.workers(
                    2,
                    Duration.ofMinutes(1),
                    new LinkedBlockingQueue<>(),
                    new DefaultThreadFactory("mirach-forward", true));

    final KeyService keyService;

    MemberThreads(KeyService keyService) {
        this.keyService = keyService;
    }

    private static ScheduledExecutorService thread(String name) {
        return Scheduler.timer(new DefaultThreadFactory(name, true));
    }

    /** Interrupts them and does not wait. */
    void stop() {
        for (ExecutorService thread :
                List.of(reconcile, node, map, count, keys, history, events, probes, forwarding)) {
            thread.shutdownNow();
        }
        keyService.close();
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
