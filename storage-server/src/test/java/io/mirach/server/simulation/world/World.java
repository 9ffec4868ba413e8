package io.mirach.server.simulation.world;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.math.BigDecimal;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Virtual time, and the events that happen in it, one at a time.
 *
 * <p>A task may block. Its Java thread then passes the event queue to another, and gets it back by
 * the event that ends the wait. Only one Java thread runs at any moment, so nothing in the
 * simulation needs a lock.
 */
public final class World {
    public static final long MS = 1_000_000;
    public static final long SECOND = 1000 * MS;
    public static final long FOREVER = Long.MAX_VALUE;
    private static final long STUCK_SECONDS = 120;
    private static final Executor CARRIERS =
            Executors.newCachedThreadPool(new DefaultThreadFactory("simulation", true));

    /** Unwinds a task whose process has ended. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1L;
    }

    private record Event(long atNanos, long number, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return atNanos == other.atNanos
                    ? Long.compare(number, other.number)
                    : Long.compare(atNanos, other.atNanos);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();
    // After the event that decided the outcome, which must not run into the next world.
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final SplittableRandom random;
    private final boolean printsTrace;
    private volatile long nowNanos;
    private volatile Thread carrier;
    private long eventCount;
    private long traceHash;
    private SimulatedThread current;
    private Wait resumed;

    public World(long seed, boolean printsTrace) {
        this.random = new SplittableRandom(seed);
        this.printsTrace = printsTrace;
    }

    public long now() {
        return nowNanos;
    }

    public SplittableRandom random() {
        return random;
    }

    public boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    public <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Adds a line to the trace, which must be the same in every run of a seed. */
    public void trace(String line) {
        traceHash = (traceHash * 1_000_003 + nowNanos) * 1_000_003 + line.hashCode();
        remark(line);
    }

    /** Prints a line among those of the trace. It may differ between runs. */
    public void remark(String line) {
        if (printsTrace) {
            System.out.println(
                    BigDecimal.valueOf(nowNanos / 1000, 6)
                            + " "
                            + (current == null ? "-" : current.process().name())
                            + " "
                            + line);
        }
    }

    public long traceHash() {
        return traceHash;
    }

    /**
     * Ends the run after the current event. It throws nothing, since the product might catch that.
     */
    public void fail(Throwable violation) {
        outcome.completeExceptionally(violation);
    }

    public void check(boolean holds, Supplier<String> violation) {
        if (!holds) {
            fail(new AssertionError(violation.get()));
        }
    }

    /** The action belongs to no process, and must not block. */
    public void after(long nanos, Runnable action) {
        if (nanos < FOREVER - nowNanos) {
            events.add(new Event(nowNanos + Math.max(0, nanos), eventCount++, action));
        }
    }

    /** Runs until {@code main} returns. After a violation, the tasks that were blocked stay so. */
    public void run(Runnable main) throws InterruptedException, ExecutionException {
        new SimulatedProcess(this, "main")
                .start(
                        () -> {
                            main.run();
                            outcome.complete(null);
                        });
        CARRIERS.execute(this::takeEvents);
        while (true) {
            long before = nowNanos;
            try {
                stopped.thenCompose(ended -> outcome).get(STUCK_SECONDS, TimeUnit.SECONDS);
                return;
            } catch (TimeoutException e) {
                if (nowNanos == before) {
                    AssertionError stuck =
                            new AssertionError(
                                    "a task blocks outside the Scheduler, or never ends");
                    stuck.setStackTrace(carrier.getStackTrace());
                    fail(stuck);
                    stopped.complete(null);
                }
            }
        }
    }

    private void takeEvents() {
        carrier = Thread.currentThread();
        try {
            while (resumed == null && !outcome.isDone()) {
                Event next = events.remove();
                nowNanos = next.atNanos;
                current = null;
                next.action.run();
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        if (outcome.isDone()) {
            // The threads of the nodes' HTTP clients refer to this world, and end only once the
            // nodes are garbage.
            events.clear();
            stopped.complete(null);
        }
        if (resumed != null) {
            Wait wait = resumed;
            resumed = null;
            synchronized (wait.monitor) {
                wait.hasTurn = true;
                wait.monitor.notifyAll();
            }
        }
    }

    SimulatedThread current() {
        return current;
    }

    void enter(SimulatedThread thread) {
        current = thread;
    }

    public void pause(long nanos) {
        new Wait(new Object()).block(nanos);
    }

    /** Blocks until the future is done, the time is over, or the thread is interrupted. */
    public boolean await(CompletableFuture<?> future, long nanos) {
        if (!future.isDone()) {
            Wait wait = new Wait(new Object());
            future.whenComplete((value, failure) -> after(0, wait::end));
            wait.block(nanos);
        }
        return future.isDone();
    }

    /** One wait of the current thread, which releases the monitor meanwhile. */
    final class Wait {
        private final SimulatedThread thread = current;
        private final Object monitor;
        private boolean hasTurn;

        Wait(Object monitor) {
            this.monitor = monitor;
        }

        void block(long nanos) {
            thread.process().requireAlive();
            thread.process().waits.put(thread, this);
            after(nanos, this::end);
            boolean interrupted = Thread.interrupted();
            synchronized (monitor) {
                CARRIERS.execute(World.this::takeEvents);
                while (!hasTurn) {
                    try {
                        monitor.wait();
                    } catch (InterruptedException e) {
                        interrupted = true;
                    }
                }
            }
            carrier = Thread.currentThread();
            current = thread;
            thread.process().requireAlive();
            if (thread.takeInterrupt() || interrupted) {
                Thread.currentThread().interrupt();
            }
        }

        /** Must be an event of its own. */
        void end() {
            if (thread.process().isFrozen()) {
                after(thread.process().frozenNanos(), this::end);
            } else if (thread.process().waits.remove(thread, this)) {
                resumed = this;
            }
        }
    }
}
