package io.mirach.raft.ratis;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The thread on which a group proposes, and calls what may block. Thread-safe. */
final class GroupThread implements Proposer.Worker, AutoCloseable {
    private final ScheduledExecutorService executor;

    GroupThread(String name) {
        this.executor =
                Executors.newSingleThreadScheduledExecutor(
                        task -> {
                            Thread thread = new Thread(task, name);
                            thread.setDaemon(true);
                            return thread;
                        });
    }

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
        executor.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    /** The executor would keep a failure in a future that nobody asks. */
    private static void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable t) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, t);
        }
    }

    /** Rejects further tasks; those that it has still run. */
    @Override
    public void close() {
        executor.shutdown();
    }
}
