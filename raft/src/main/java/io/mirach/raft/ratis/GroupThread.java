package io.mirach.raft.ratis;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The thread on which a group proposes, and calls what may block. Thread-safe. */
final class GroupThread implements Proposer.Worker, AutoCloseable {
    private static final long IDLE_SECONDS = 5;

    private final ScheduledThreadPoolExecutor executor;

    GroupThread(String name) {
        this.executor =
                new ScheduledThreadPoolExecutor(
                        1,
                        task -> {
                            Thread thread = new Thread(task, name);
                            thread.setDaemon(true);
                            return thread;
                        });
        // A follower hardly ever needs it.
        executor.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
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
    static void run(Runnable task) {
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
