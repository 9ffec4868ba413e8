package io.mirach.server;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.protocol.scheduler.SystemScheduler;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * During a test, its thread's {@link Scheduler#nanoTime} and {@link Scheduler#completeOnTimeout}
 * move only when it says so. Other threads keep the real time, since tests share a JVM.
 */
public final class ManualClock extends SystemScheduler
        implements BeforeEachCallback, AfterEachCallback {
    private record Task(long atNanos, long order, Runnable action) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(
                    Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::order));
    private final long originNanos = System.nanoTime();
    private volatile Thread owner;
    private long passedNanos;
    private long order;

    @Override
    public void beforeEach(ExtensionContext context) {
        owner = Thread.currentThread();
        Scheduler.replace(this);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Scheduler.replace(new SystemScheduler());
    }

    /** Runs what becomes due meanwhile. */
    public void passMs(long ms) {
        long endNanos = passedNanos + TimeUnit.MILLISECONDS.toNanos(ms);
        while (!tasks.isEmpty() && tasks.element().atNanos() <= endNanos) {
            Task next = tasks.remove();
            passedNanos = next.atNanos();
            next.action().run();
        }
        passedNanos = endNanos;
    }

    /** Its tasks run in {@link #passMs}. They do not repeat, and have no futures. */
    public ScheduledExecutorService thread() {
        return new ScheduledThreadPoolExecutor(0) {
            @Override
            public void execute(Runnable task) {
                after(0, task);
            }

            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                after(unit.toNanos(delay), task);
                return null;
            }
        };
    }

    private void after(long nanos, Runnable action) {
        tasks.add(new Task(passedNanos + nanos, order++, action));
    }

    private boolean isOwner() {
        return Thread.currentThread().equals(owner);
    }

    @Override
    protected long nanoTime() {
        return isOwner() ? originNanos + passedNanos : super.nanoTime();
    }

    @Override
    protected <T> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, T value, long nanos) {
        if (!isOwner()) {
            return super.completeOnTimeout(future, value, nanos);
        }
        after(nanos, () -> future.complete(value));
        return future;
    }
}
