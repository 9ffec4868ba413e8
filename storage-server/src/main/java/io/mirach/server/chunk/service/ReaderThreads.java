package io.mirach.server.chunk.service;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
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
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The threads that wait for one data dir, behind a bounded queue. Thread-safe. */
final class ReaderThreads implements AutoCloseable {
    private static final String STOPPING = "this node is stopping";
    private static final long IDLE_SECONDS = 60;
    private static final long STUCK_SECONDS = 3;
    // Fetches may take this part of the queue.
    private static final int OFFERED_PART = 8;

    private final class Task implements Runnable {
        private final int reads;
        private final Runnable work;
        private final Consumer<MirachException> refused;

        Task(int reads, Runnable work, Consumer<MirachException> refused) {
            this.reads = reads;
            this.work = work;
            this.refused = refused;
        }

        @Override
        public void run() {
            queuedReads.addAndGet(-reads);
            begunNanos = Scheduler.nanoTime();
            freeThreads.decrementAndGet();
            try {
                work.run();
            } finally {
                freeThreads.incrementAndGet();
            }
        }

        void refuse(ErrorCode code, String detail) {
            queuedReads.addAndGet(-reads);
            refused.accept(new MirachException(code, detail));
        }
    }

    /** Blocks asked for by the unanswered reads that these threads took from event loops. */
    final AtomicInteger loopBlocks = new AtomicInteger();

    private final int maxQueued;
    private final Executor later;
    private final AtomicBoolean watching = new AtomicBoolean();
    // Bounded by queuedReads.
    private final BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>();
    private final ExecutorService executor;
    private final AtomicInteger queuedReads = new AtomicInteger();
    private final AtomicInteger freeThreads;
    // Of the newest task.
    private volatile long begunNanos;

    ReaderThreads(int threads, int maxQueued) {
        this(threads, maxQueued, Scheduler.delayed(STUCK_SECONDS, TimeUnit.SECONDS));
    }

    /**
     * @param later runs a task after the time in which a sound disk certainly ends some read
     */
    ReaderThreads(int threads, int maxQueued, Executor later) {
        this.maxQueued = maxQueued;
        this.later = later;
        this.freeThreads = new AtomicInteger(threads);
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
        CompletableFuture<R> result = new CompletableFuture<>();
        execute(
                1,
                () -> {
                    try {
                        result.complete(work.get());
                    } catch (Throwable e) {
                        result.completeExceptionally(e);
                    }
                },
                result::completeExceptionally);
        return result;
    }

    /** Either runs the work of so many reads, or refuses it. Neither may throw. */
    void execute(int reads, Runnable work, Consumer<MirachException> refused) {
        Task task = new Task(reads, work, refused);
        if (queuedReads.getAndAdd(reads) >= maxQueued) {
            task.refuse(ErrorCode.BACK_PRESSURED, maxQueued + " reads wait already");
            return;
        }
        try {
            executor.execute(task);
        } catch (RejectedExecutionException ended) {
            task.refuse(ErrorCode.SHUTTING_DOWN, STOPPING);
        }
        watch();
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

    /** For how long no thread has finished its task; zero while one is free. */
    Duration stuckFor() {
        if (freeThreads.get() > 0) {
            return Duration.ZERO;
        }
        long sinceNanos = begunNanos;
        return Duration.ofNanos(Scheduler.nanoTime() - sinceNanos);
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
        waiting.forEach(task -> ((Task) task).refuse(code, detail));
    }

    /** Ends the threads once they are done with what they do; what waits fails. */
    @Override
    public void close() {
        // No interrupt: it would close the file that a thread reads, and wait for that read.
        refuseWaiting(ErrorCode.SHUTTING_DOWN, STOPPING);
        executor.shutdown();
    }
}
