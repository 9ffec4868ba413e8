package io.mirach.backup.chain;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Runs the steps of a job side by side, and hands their results to the job's thread in order.
 * Confined to that thread.
 */
final class Pipeline implements AutoCloseable {
    private record Step(CompletableFuture<Runnable> outcome, List<Runnable> followers) {}

    private final Executor threads;
    private final int width;
    private final Deque<Step> steps = new ArrayDeque<>();

    // Guarded by this.
    private final Set<Thread> running = new HashSet<>();
    private boolean closed;

    Pipeline(Executor threads, int width) {
        this.threads = threads;
        this.width = width;
    }

    /** Fails as an earlier step did. The work runs if, and only if, this returns. */
    <T> void start(Blocking<T> work, Consumer<T> then) throws InterruptedException {
        while (steps.size() >= width || (!steps.isEmpty() && steps.element().outcome().isDone())) {
            finishOldest();
        }
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        try {
            steps.add(
                    new Step(
                            CompletableFuture.supplyAsync(() -> run(work, then), threads),
                            new ArrayList<>()));
        } catch (RejectedExecutionException e) {
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "the process is stopping", e);
        }
    }

    private <T> Runnable run(Blocking<T> work, Consumer<T> then) {
        synchronized (this) {
            running.add(Thread.currentThread());
            if (closed) {
                Thread.currentThread().interrupt();
            }
        }
        try {
            T result = Blocking.call(work);
            return () -> then.accept(result);
        } finally {
            synchronized (this) {
                running.remove(Thread.currentThread());
            }
        }
    }

    /** Runs it once all steps that were started so far have succeeded. */
    void afterwards(Runnable follower) {
        if (steps.isEmpty()) {
            follower.run();
        } else {
            steps.getLast().followers().add(follower);
        }
    }

    void finish() throws InterruptedException {
        while (!steps.isEmpty()) {
            finishOldest();
        }
    }

    private void finishOldest() throws InterruptedException {
        FutureFailure.await(steps.element().outcome()).run();
        steps.remove().followers().forEach(Runnable::run);
    }

    /** Interrupts what still runs, and waits for its end. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            running.forEach(Thread::interrupt);
        }
        steps.forEach(step -> step.outcome().handle((result, failure) -> true).join());
    }
}
