package io.mirach.raft.ratis;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Runs {@link EntryRounds} on the event loop that sends their entries. Thread-safe. */
@NullMarked
record LoopWorker(Supplier<ScheduledExecutorService> loop) implements Proposer.Worker {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public void execute(Runnable task) {
        schedule(task, 0);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        try {
            if (delayNanos == 0) {
                loop.get().execute(task);
            } else {
                loop.get().schedule(() -> GroupThread.run(task), delayNanos, TimeUnit.NANOSECONDS);
            }
        } catch (RejectedExecutionException e) {
            // The host is closed, and its groups refuse what waits.
        }
    }
}
