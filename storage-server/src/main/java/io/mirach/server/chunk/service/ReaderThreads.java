package io.mirach.server.chunk.service;

import static java.util.Objects.requireNonNull;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.direct.ReadBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads that read from one data dir, behind a bounded queue. The reads that come while a
 * thread wakes up go to the disk together. A reader who waits for each answer is served by the
 * thread that asks, as long as the disk is quicker than two hand-overs are worth. Thread-safe.
 */
final class ReaderThreads implements AutoCloseable {
    /** Work in two steps. */
    interface Read<R> {
        /** Adds to the batch what it needs; the rest is called once, after the batch has run. */
        Supplier<R> begin(ReadBatch batch);
    }

    private static final String STOPPING = "this node is stopping";
    // Half or twice as many are no faster.
    private static final int BATCH_READS = 8;
    private static final int BATCH_BLOCKS = 64;
    // The look-ups of a batch are serial. If they wait for the disk, more threads do them.
    private static final long LOOK_UPS_NANOS = TimeUnit.MICROSECONDS.toNanos(100);
    // A read that comes sooner after an answer was waiting in a socket: its sender is not alone.
    private static final long ROUND_TRIP_NANOS = TimeUnit.MICROSECONDS.toNanos(15);
    private static final long QUICK_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
    private static final int SAMPLES = 16;
    private static final long IDLE_SECONDS = 60;
    private static final long STUCK_SECONDS = 3;
    // Fetches may take this part of the queue.
    private static final int OFFERED_PART = 8;

    private record Task<R>(Read<R> work, CompletableFuture<R> result) {
        /** Returns the second step, which returns the answer to give. None of the three throws. */
        Supplier<Runnable> begin(ReadBatch batch) {
            try {
                Supplier<R> rest = work.begin(batch);
                return () -> finish(rest);
            } catch (Throwable e) {
                return () -> () -> result.completeExceptionally(e);
            }
        }

        private Runnable finish(Supplier<R> rest) {
            try {
                R found = rest.get();
                return () -> result.complete(found);
            } catch (Throwable e) {
                return () -> result.completeExceptionally(e);
            }
        }
    }

    /** Takes further reads until it is closed. */
    private final class Batch implements Runnable {
        private final List<Task<?>> tasks = new ArrayList<>();
        private long blocks;

        @Override
        public void run() {
            close(this);
            long start = nanoTime.getAsLong();
            ReadBatch pieces = new ReadBatch();
            List<Supplier<Runnable>> rests = new ArrayList<>(tasks.size());
            tasks.forEach(task -> rests.add(task.begin(pieces)));
            lookedUp((nanoTime.getAsLong() - start) / tasks.size());
            try {
                pieces.run();
            } finally {
                // The second steps may wait for the disk, too.
                List<Runnable> answers = rests.stream().map(Supplier::get).toList();
                ended(start);
                answers.forEach(Runnable::run);
            }
        }

        void refuse(ErrorCode code, String detail) {
            close(this);
            ended(nanoTime.getAsLong());
            for (Task<?> task : tasks) {
                task.result.completeExceptionally(new MirachException(code, detail));
            }
        }
    }

    private final int maxQueued;
    private final Executor later;
    private final AtomicBoolean watching = new AtomicBoolean();
    // Bounded by queuedReads.
    private final BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>();
    private final ExecutorService executor;
    private final LongSupplier nanoTime;
    // All below under this.
    private @Nullable Batch open;
    private int queuedReads;
    private int batchesUnderWay;
    private long endedNanos;
    private long usualNanos;
    private long usualLookUpNanos;
    private boolean wasAlone;

    ReaderThreads(int threads, int maxQueued, LongSupplier nanoTime) {
        this(threads, maxQueued, nanoTime, Scheduler.delayed(STUCK_SECONDS, TimeUnit.SECONDS));
    }

    /**
     * @param later runs a task after the time in which a sound disk certainly ends some read
     */
    ReaderThreads(int threads, int maxQueued, LongSupplier nanoTime, Executor later) {
        this.maxQueued = maxQueued;
        this.later = later;
        this.nanoTime = nanoTime;
        this.endedNanos = nanoTime.getAsLong();
        AtomicInteger number = new AtomicInteger();
        this.executor =
                Scheduler.workers(
                        threads,
                        Duration.ofSeconds(IDLE_SECONDS),
                        queue,
                        task -> Scheduler.daemon("chunk-reader-" + number.incrementAndGet(), task));
    }

    /** Runs {@code work} on a thread of its own; fails with BACK_PRESSURED if too many wait. */
    <R> CompletableFuture<R> submit(Supplier<R> work) {
        return submit(Integer.MAX_VALUE, false, batch -> work);
    }

    /**
     * The same for a read, which may share its thread with others.
     *
     * @param mayStay whether this thread may wait for the disk
     */
    <R> CompletableFuture<R> submit(int blockCount, boolean mayStay, Read<R> work) {
        Task<R> task = new Task<>(work, new CompletableFuture<>());
        Batch begun = null;
        boolean stays;
        synchronized (this) {
            if (queuedReads >= maxQueued) {
                return CompletableFuture.failedFuture(
                        new MirachException(
                                ErrorCode.BACK_PRESSURED, maxQueued + " reads wait already"));
            }
            stays = comesAloneAgain() && mayStay && usualNanos < QUICK_NANOS;
            if (open == null
                    || open.tasks.size() >= BATCH_READS
                    || open.tasks.size() * usualLookUpNanos > LOOK_UPS_NANOS
                    || open.blocks + blockCount > BATCH_BLOCKS) {
                open = begun = new Batch();
                batchesUnderWay++;
            }
            open.tasks.add(task);
            open.blocks += blockCount;
            queuedReads++;
        }
        if (stays) {
            requireNonNull(begun).run();
        } else if (begun != null) {
            try {
                executor.execute(begun);
            } catch (RejectedExecutionException ended) {
                begun.refuse(ErrorCode.SHUTTING_DOWN, STOPPING);
            }
            watch();
        }
        return task.result;
    }

    private boolean comesAloneAgain() {
        boolean before = wasAlone;
        wasAlone = batchesUnderWay == 0 && nanoTime.getAsLong() - endedNanos >= ROUND_TRIP_NANOS;
        return before && wasAlone;
    }

    private synchronized void close(Batch batch) {
        queuedReads -= batch.tasks.size();
        if (open == batch) {
            open = null;
        }
    }

    private synchronized void lookedUp(long nanosEach) {
        usualLookUpNanos += (nanosEach - usualLookUpNanos) / SAMPLES;
    }

    private synchronized void ended(long startNanos) {
        batchesUnderWay--;
        endedNanos = nanoTime.getAsLong();
        usualNanos += (endedNanos - startNanos - usualNanos) / SAMPLES;
    }

    /** Runs work that nobody waits for, unless it would crowd out reads. */
    @SuppressWarnings("FutureReturnValueIgnored") // Its failure does not count either.
    void offer(Runnable work) {
        if (queue.size() <= maxQueued / OFFERED_PART) {
            submit(
                    () -> {
                        work.run();
                        return true;
                    });
        }
    }

    /** Reads that wait for a disk that hangs hold memory which the other dirs' requests need. */
    private void watch() {
        if (!watching.get() && watching.compareAndSet(false, true)) {
            Runnable first = queue.peek();
            later.execute(
                    () -> {
                        if (first != null && queue.peek() == first) {
                            refuseWaiting(ErrorCode.BACK_PRESSURED, "the disk does not answer");
                        }
                        watching.set(false);
                        if (!queue.isEmpty()) {
                            watch();
                        }
                    });
        }
    }

    private void refuseWaiting(ErrorCode code, String detail) {
        List<Runnable> waiting = new ArrayList<>();
        queue.drainTo(waiting);
        waiting.forEach(batch -> ((Batch) batch).refuse(code, detail));
    }

    /** Ends the threads once they are done with what they do; what waits fails. */
    @Override
    public void close() {
        // No interrupt: it would close the file that a thread reads, and wait for that read.
        refuseWaiting(ErrorCode.SHUTTING_DOWN, STOPPING);
        executor.shutdown();
    }
}
