package io.mirach.gateway;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Attaches, a few at a time, the volumes that no client waits for. A client's own attachment goes
 * at once, and so is not one among hundreds. Thread-safe; never blocks.
 */
@NullMarked
final class Backlog {
    static final int AT_ONCE = 100;
    // A placement group without a leader must not hold up the volumes of others.
    private static final long PATIENCE_MS = 1_000;

    private final Executor thread;

    // Both guarded by this.
    private final Queue<Supplier<CompletableFuture<?>>> waiting = new ArrayDeque<>();
    private int underWay;

    Backlog(Executor thread) {
        this.thread = thread;
    }

    /** Begins the work on this thread, or later on the other. */
    void add(Supplier<CompletableFuture<?>> work) {
        synchronized (this) {
            if (underWay == AT_ONCE) {
                waiting.add(work);
                return;
            }
            underWay++;
        }
        run(work);
    }

    synchronized boolean isEmpty() {
        return waiting.isEmpty();
    }

    private void run(Supplier<CompletableFuture<?>> work) {
        Scheduler.completeOnTimeout(
                        work.get().handle((done, failure) -> true),
                        false,
                        PATIENCE_MS,
                        TimeUnit.MILLISECONDS)
                .thenRun(() -> Scheduler.executeUnlessStopped(thread, this::next));
    }

    private void next() {
        Supplier<CompletableFuture<?>> work;
        synchronized (this) {
            work = waiting.poll();
            if (work == null) {
                underWay--;
                return;
            }
        }
        run(work);
    }
}
