package io.mirach.server.simulation.world;

import io.netty.channel.AbstractEventLoop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * An executor or event loop on virtual time. It runs its tasks in order, each after a random
 * moment.
 */
public final class SimulatedThread extends AbstractEventLoop {
    private static final long LONGEST_WAKE_UP_NANOS = 100_000;

    // Its own, so that housekeeping which depends on RocksDB's real threads changes nothing else.
    final SplittableRandom random;
    private final SimulatedProcess process;
    private final World world;
    private final Queue<Runnable> tasks;
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private boolean busy;
    private boolean shutDown;
    private boolean interrupted;

    SimulatedThread(SimulatedProcess process, Queue<Runnable> tasks) {
        this.process = process;
        this.world = process.world;
        this.tasks = tasks;
        this.random = world.random().split();
    }

    SimulatedProcess process() {
        return process;
    }

    @Override
    public void execute(Runnable task) {
        requireOpen();
        offer(task);
    }

    /** Drops the task after a shutdown. */
    void offer(Runnable task) {
        if (!shutDown) {
            tasks.add(task);
            if (!busy) {
                goOn();
            }
        }
    }

    private void requireOpen() {
        if (shutDown) {
            throw new RejectedExecutionException("shut down");
        }
    }

    private void goOn() {
        busy = !tasks.isEmpty();
        if (busy) {
            world.after(random.nextLong(LONGEST_WAKE_UP_NANOS), this::runNext);
        } else if (shutDown) {
            terminated.complete(null);
        }
    }

    private void runNext() {
        if (process.isFrozen()) {
            world.after(process.frozenNanos() + random.nextLong(World.MS), this::runNext);
            return;
        }
        Runnable task = tasks.poll();
        if (task != null && !process.hasEnded()) {
            world.enter(this);
            try {
                task.run();
            } catch (RuntimeException | World.Killed e) {
                if (!process.hasCrashed()) {
                    world.fail(e);
                }
            }
            // The Java thread goes on with the tasks of others.
            Thread.interrupted();
        }
        goOn();
    }

    boolean takeInterrupt() {
        boolean was = interrupted;
        interrupted = false;
        return was;
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return scheduleWithFixedDelay(task, delay, World.FOREVER, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        requireOpen();
        return new Timed<>(task, World.FOREVER).in(unit.toNanos(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
            Runnable task, long delay, long period, TimeUnit unit) {
        requireOpen();
        return new Timed<>(Executors.callable(task), unit.toNanos(period)).in(unit.toNanos(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(
            Runnable task, long delay, long period, TimeUnit unit) {
        return scheduleWithFixedDelay(task, delay, period, unit);
    }

    private final class Timed<V> extends DefaultPromise<V> implements ScheduledFuture<V> {
        private final Callable<V> task;
        private final long periodNanos;
        private long dueNanos;

        Timed(Callable<V> task, long periodNanos) {
            super(SimulatedThread.this);
            this.task = task;
            this.periodNanos = periodNanos;
        }

        Timed<V> in(long nanos) {
            dueNanos = world.now() + nanos;
            world.after(nanos, () -> offer(this::run));
            return this;
        }

        private void run() {
            if (isCancelled()) {
                return;
            }
            try {
                V value = task.call();
                if (periodNanos == World.FOREVER) {
                    trySuccess(value);
                } else {
                    in(periodNanos);
                }
            } catch (Exception e) {
                throw new CompletionException(e);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - world.now(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(
                    getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return equals(world.current());
    }

    @Override
    @SuppressWarnings("deprecation") // Only for Netty's callers.
    public void shutdown() {
        shutDown = true;
        if (!busy) {
            goOn();
        }
    }

    @Override
    @SuppressWarnings("deprecation") // Likewise.
    public List<Runnable> shutdownNow() {
        List<Runnable> dropped = List.copyOf(tasks);
        tasks.clear();
        shutdown();
        World.Wait wait = process.waits.get(this);
        if (wait != null) {
            interrupted = true;
            world.after(0, wait::end);
        }
        return dropped;
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        shutdown();
        return newSucceededFuture(null);
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return world.await(terminated, unit.toNanos(timeout));
    }

    @Override
    public boolean isShuttingDown() {
        return shutDown;
    }

    @Override
    public boolean isShutdown() {
        return shutDown;
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public Future<?> terminationFuture() {
        throw new UnsupportedOperationException("use awaitTermination");
    }

    @Override
    public ChannelFuture register(Channel channel) {
        throw new UnsupportedOperationException("the simulation has no sockets");
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        return register(promise.channel());
    }

    @Override
    @SuppressWarnings("deprecation") // The interface still has it.
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        return register(channel);
    }
}
