package io.mirach.server.node.dir;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks at something that may wait for a disk, without waiting long itself. Thread-safe. */
final class BoundedLook<T> {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedLook.class);
    private static final long LIMIT_MS = 1_000;

    private final Executor thread;
    private volatile T last;
    // Guarded by this.
    private CompletableFuture<T> look;
    private CompletableFuture<T> answer;

    BoundedLook(Executor thread, T first) {
        this.thread = thread;
        this.last = first;
        this.look = CompletableFuture.completedFuture(first);
        this.answer = look;
    }

    /**
     * What is there now; or what was last seen, if the look fails or takes too long. No second look
     * begins, and nobody waits again, while it lasts.
     */
    synchronized CompletableFuture<T> at(Supplier<T> subject) {
        if (look.isDone()) {
            look = CompletableFuture.supplyAsync(() -> see(subject), thread);
            answer =
                    Scheduler.completeOnTimeout(look.copy(), last, LIMIT_MS, TimeUnit.MILLISECONDS);
        }
        return answer;
    }

    /** One disk's error must not cost the node its heartbeat. That disk's next probe fails it. */
    private T see(Supplier<T> subject) {
        try {
            last = subject.get();
        } catch (RuntimeException e) {
            LOG.warn("cannot look at a disk, and tells what it last saw: {}", e.toString());
        }
        return last;
    }
}
