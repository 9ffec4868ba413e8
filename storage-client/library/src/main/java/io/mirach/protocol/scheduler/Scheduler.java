package io.mirach.protocol.scheduler;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where nodes and clients get the time, threads and randomness, and where they block. A simulation
 * replaces the source of all these; see {@code docs/internals/simulation.md}. Thread-safe. Not part
 * of the client's API.
 */
public final class Scheduler {
    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

    // Not volatile, so that a call costs no more than the JDK's own.
    private static SystemScheduler source = new SystemScheduler();

    private Scheduler() {}

    /** Only for a JVM in which no node or client is running. */
    public static void replace(SystemScheduler simulated) {
        source = simulated;
    }

    /** The monotonic clock; compare by difference only. */
    public static long nanoTime() {
        return source.nanoTime();
    }

    public static long wallTimeMs() {
        return source.wallTimeMs();
    }

    public static Instant now() {
        return Instant.ofEpochMilli(wallTimeMs());
    }

    /** For the calling thread only, and not for secrets. */
    public static RandomGenerator random() {
        return source.random();
    }

    public static UUID randomId() {
        return source.randomId();
    }

    /** One daemon thread. A shutdown drops the tasks that are not due. */
    public static ScheduledExecutorService timer(String name) {
        return timer(task -> daemon(name, task));
    }

    public static ScheduledExecutorService timer(ThreadFactory thread) {
        return timers(1, Duration.ZERO, thread);
    }

    /**
     * Like {@link #timer}, with several threads. Each ends when it was {@code idle}, unless that is
     * zero.
     */
    public static ScheduledExecutorService timers(int count, Duration idle, ThreadFactory threads) {
        return source.timers(count, idle, threads);
    }

    /** Threads that take their tasks from {@code queue}. Each ends when it was {@code idle}. */
    public static ExecutorService workers(
            int count, Duration idle, BlockingQueue<Runnable> queue, ThreadFactory threads) {
        return source.workers(count, idle, queue, threads);
    }

    /** Runs one task on a daemon thread of its own. */
    public static void start(String name, Runnable task) {
        source.start(name, task);
    }

    /** For a {@link ThreadFactory}: the thread is not started. */
    public static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** For work that no longer matters once its thread has been shut down. */
    public static void executeUnlessStopped(Executor thread, Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException stopped) {
            LOG.debug("A task is dropped, since its thread has stopped");
        }
    }

    /** Like {@link #executeUnlessStopped}, after a delay. */
    public static void scheduleUnlessStopped(
            ScheduledExecutorService thread, Runnable task, long delay, TimeUnit unit) {
        executeUnlessStopped(later -> thread.schedule(later, delay, unit), task);
    }

    /** Runs each task after a delay. All share one thread, so they must not block. */
    public static Executor delayed(long delay, TimeUnit unit) {
        return source.delayed(unit.toNanos(delay));
    }

    /** See {@link CompletableFuture#orTimeout}. */
    public static <T> CompletableFuture<T> orTimeout(
            CompletableFuture<T> future, long timeout, TimeUnit unit) {
        return source.orTimeout(future, unit.toNanos(timeout));
    }

    /** See {@link CompletableFuture#completeOnTimeout}. */
    public static <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, @Nullable T value, long timeout, TimeUnit unit) {
        return source.completeOnTimeout(future, value, unit.toNanos(timeout));
    }

    /** See {@link CompletableFuture#join}. */
    public static <T> T join(CompletableFuture<T> future) {
        return source.join(future);
    }

    /** See {@link CompletableFuture#get()}. */
    public static <T> T get(CompletableFuture<T> future)
            throws InterruptedException, ExecutionException {
        return source.get(future);
    }

    public static <T> T get(CompletableFuture<T> future, long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        return source.get(future, unit.toNanos(timeout));
    }

    /** Like {@link Object#wait}, so it may return early. */
    public static void waitOn(Object monitor, long nanos) throws InterruptedException {
        source.waitOn(monitor, nanos);
    }

    /** Paces background work. An interrupt ends the pause, and stays set. */
    public static void pause(long nanos) {
        source.pause(nanos);
    }

    /**
     * Marks a place where it matters that other threads run meanwhile. A simulation runs them only
     * at waits, and here. The caller holds no lock.
     */
    public static void preemptionPoint() {
        source.preemptionPoint();
    }
}
