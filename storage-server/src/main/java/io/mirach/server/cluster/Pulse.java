package io.mirach.server.cluster;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * When nodes beat: each second, at a full tenth by the wall clock. Where clocks agree, heartbeats
 * reach the meta leader in ten bunches. One that comes alone costs more: it wakes a thread, whose
 * caches are cold. A single bunch would hold up block requests.
 */
public final class Pulse {
    private static final Logger LOG = LoggerFactory.getLogger(Pulse.class);

    private static final long INTERVAL_MS = 1000;
    private static final long GRID_MS = 100;

    private Pulse() {}

    /** Beats until the thread ends, or {@code beat} throws. */
    public static void start(ScheduledExecutorService thread, long delayMs, Runnable beat) {
        try {
            thread.schedule(
                    () -> {
                        beat.run();
                        start(thread, INTERVAL_MS - System.currentTimeMillis() % GRID_MS, beat);
                    },
                    delayMs,
                    TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException ended) {
            LOG.debug("heartbeats end");
        }
    }
}
