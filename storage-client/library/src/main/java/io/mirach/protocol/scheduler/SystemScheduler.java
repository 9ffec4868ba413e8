package io.mirach.protocol.scheduler;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The JDK behind {@link Scheduler}, which describes the methods. A simulation overrides them all.
 */
public class SystemScheduler {
    protected long nanoTime() {
        return System.nanoTime();
    }

    protected long wallTimeMs() {
        return System.currentTimeMillis();
    }

    protected RandomGenerator random() {
        return ThreadLocalRandom.current();
    }

    protected UUID randomId() {
        return UUID.randomUUID();
    }

    protected ScheduledExecutorService timers(int count, Duration idle, ThreadFactory threads) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(count, threads);
        pool.setRemoveOnCancelPolicy(true);
        pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        if (!idle.isZero()) {
            pool.setKeepAliveTime(idle.toNanos(), TimeUnit.NANOSECONDS);
            pool.allowCoreThreadTimeOut(true);
        }
        return pool;
    }

    protected ExecutorService workers(
            int count, Duration idle, BlockingQueue<Runnable> queue, ThreadFactory threads) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(
                        count, count, idle.toNanos(), TimeUnit.NANOSECONDS, queue, threads);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    protected void start(String name, Runnable task) {
        Scheduler.daemon(name, task).start();
    }

    protected Executor delayed(long nanos) {
        return CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run);
    }

    protected <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long nanos) {
        return future.orTimeout(nanos, TimeUnit.NANOSECONDS);
    }

    protected <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, @Nullable T value, long nanos) {
        return future.completeOnTimeout(value, nanos, TimeUnit.NANOSECONDS);
    }

    protected <T> T join(CompletableFuture<T> future) {
        return future.join();
    }

    protected <T> T get(CompletableFuture<T> future)
            throws InterruptedException, ExecutionException {
        return future.get();
    }

    protected <T> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        return future.get(nanos, TimeUnit.NANOSECONDS);
    }

    protected void waitOn(Object monitor, long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.timedWait(monitor, nanos);
    }

    protected void preemptionPoint() {}

    protected void pause(long nanos) {
        long end = System.nanoTime() + nanos;
        for (long left = nanos;
                left > 0 && !Thread.currentThread().isInterrupted();
                left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
