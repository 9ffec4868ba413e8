package io.mirach.server.simulation.world;

import io.mirach.protocol.scheduler.SystemScheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;

/**
 * Gives the product a world's time, threads and randomness. A new thread joins its creator's
 * process.
 */
public final class SimulatedScheduler extends SystemScheduler {
    public static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
    // The world does not see notifyAll, so a wait on a monitor ends early, as it may.
    private static final long MONITOR_NANOS = 100 * World.MS;

    private static final long LONGEST_PREEMPTION_NANOS = 2 * World.SECOND;

    private final World world;
    private final Runnable preempted;

    /**
     * @param preempted runs on the stack of a task that reaches a preemption point
     */
    public SimulatedScheduler(World world, Runnable preempted) {
        this.world = world;
        this.preempted = preempted;
    }

    private SimulatedProcess process() {
        return world.current().process();
    }

    /** Whether the caller belongs to a crashed process, which nobody hears any more. */
    public boolean isAfterCrash() {
        return world.current() != null && process().hasCrashed();
    }

    @Override
    protected long nanoTime() {
        return world.now();
    }

    @Override
    protected long wallTimeMs() {
        return START.toEpochMilli() + world.now() / World.MS;
    }

    @Override
    protected RandomGenerator random() {
        return world.current().random;
    }

    @Override
    protected UUID randomId() {
        // Version 4, as the JDK's.
        return new UUID(
                (random().nextLong() & ~0xf000L) | 0x4000,
                (random().nextLong() >>> 2) | Long.MIN_VALUE);
    }

    @Override
    protected ScheduledExecutorService timers(int count, Duration idle, ThreadFactory threads) {
        return process().newThread();
    }

    @Override
    protected ExecutorService workers(
            int count, Duration idle, BlockingQueue<Runnable> queue, ThreadFactory threads) {
        return new SimulatedThread(process(), queue);
    }

    @Override
    protected void start(String name, Runnable task) {
        process().start(task);
    }

    @Override
    protected Executor delayed(long nanos) {
        SimulatedThread thread = process().newThread();
        return task -> world.after(nanos, () -> thread.execute(task));
    }

    @Override
    protected <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, long nanos) {
        return unlessDone(
                future, nanos, () -> future.completeExceptionally(new TimeoutException()));
    }

    @Override
    protected <T> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, T value, long nanos) {
        return unlessDone(future, nanos, () -> future.complete(value));
    }

    private <T> CompletableFuture<T> unlessDone(
            CompletableFuture<T> future, long nanos, Runnable task) {
        SimulatedProcess process = process();
        world.after(
                nanos,
                () -> {
                    if (!future.isDone()) {
                        process.start(task);
                    }
                });
        return future;
    }

    @Override
    protected <T> T join(CompletableFuture<T> future) {
        while (!future.isDone()) {
            world.await(future, World.FOREVER);
        }
        return future.join();
    }

    @Override
    protected <T> T get(CompletableFuture<T> future)
            throws InterruptedException, ExecutionException {
        throwIfInterrupted();
        world.await(future, World.FOREVER);
        throwIfInterrupted();
        return future.get();
    }

    @Override
    protected <T> T get(CompletableFuture<T> future, long nanos)
            throws InterruptedException, ExecutionException, TimeoutException {
        throwIfInterrupted();
        world.await(future, nanos);
        throwIfInterrupted();
        return future.get(0, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void waitOn(Object monitor, long nanos) throws InterruptedException {
        world.new Wait(monitor).block(Math.min(nanos, MONITOR_NANOS));
        throwIfInterrupted();
    }

    @Override
    protected void pause(long nanos) {
        if (nanos > 0) {
            world.pause(nanos);
        }
    }

    @Override
    protected void preemptionPoint() {
        preempted.run();
        world.trace("is preempted");
        world.pause(random().nextLong(LONGEST_PREEMPTION_NANOS));
    }

    private static void throwIfInterrupted() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }
}
