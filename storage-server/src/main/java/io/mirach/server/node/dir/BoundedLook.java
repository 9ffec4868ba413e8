package io.mirach.server.node.dir;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Looks at something that may wait for a disk, without waiting long itself. Thread-safe. */
final class BoundedLook<T> {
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
     * What is there now; or what was last seen, if the look takes too long. No second look begins,
     * and nobody waits again, while it lasts.
     */
    synchronized CompletableFuture<T> at(Supplier<T> subject) {
        if (look.isDone()) {
            look =
                    CompletableFuture.supplyAsync(
                            () -> {
                                last = subject.get();
                                return last;
                            },
                            thread);
            answer =
                    Scheduler.completeOnTimeout(look.copy(), last, LIMIT_MS, TimeUnit.MILLISECONDS);
        }
        return answer;
    }
}
