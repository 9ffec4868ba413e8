package io.mirach.server.chunk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The threads that read from one data dir, behind a bounded queue. While small reads come from
 * memory, the thread that asks does them: a hand-over costs more. Thread-safe.
 */
final class ReaderThreads implements AutoCloseable {
    /** A task that can be told that it will not run. */
    private static final class Task<R> implements Runnable {
        private final Supplier<R> work;
        private final CompletableFuture<R> result = new CompletableFuture<>();

        Task(Supplier<R> work) {
            this.work = work;
        }

        @Override
        public void run() {
            try {
                result.complete(work.get());
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        }

        void refuse(ErrorCode code, String detail) {
            result.completeExceptionally(new MirachException(code, detail));
        }
    }

    private static final String STOPPING = "this node is stopping";
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    static final int FEW_BLOCKS = 4;
    // What a read of more blocks may compute; the rest counts as a wait. Scattered blocks take far
    // longer, and are better read on several processors.
    private static final long MAX_BUSY_NANOS = TimeUnit.MICROSECONDS.toNanos(60);
    private static final long IDLE_SECONDS = 60;
    private static final long STUCK_SECONDS = 3;
    // Fetches may take this part of the queue.
    private static final int OFFERED_PART = 8;

    private final int maxQueued;
    private final Executor later;
    private final AtomicBoolean watching = new AtomicBoolean();
    private final ThreadPoolExecutor executor;
    private final LongSupplier nanoTime;
    private final ReadPace fewBlocks = new ReadPace();
    private final ReadPace moreBlocks = new ReadPace();

    ReaderThreads(int threads, int maxQueued, LongSupplier nanoTime) {
        this(
                threads,
                maxQueued,
                nanoTime,
                CompletableFuture.delayedExecutor(STUCK_SECONDS, TimeUnit.SECONDS, Runnable::run));
    }

    /**
     * @param later runs a task after the time in which a sound disk certainly ends some read
     */
    ReaderThreads(int threads, int maxQueued, LongSupplier nanoTime, Executor later) {
        this.maxQueued = maxQueued;
        this.later = later;
        this.nanoTime = nanoTime;
        AtomicInteger number = new AtomicInteger();
        this.executor =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(maxQueued),
                        task -> {
                            Thread thread =
                                    new Thread(task, "chunk-reader-" + number.incrementAndGet());
                            thread.setDaemon(true);
                            return thread;
                        },
                        (refused, full) -> {
                            if (full.isShutdown()) {
                                ((Task<?>) refused).refuse(ErrorCode.SHUTTING_DOWN, STOPPING);
                            } else {
                                ((Task<?>) refused)
                                        .refuse(
                                                ErrorCode.BACK_PRESSURED,
                                                maxQueued + " reads wait already");
                            }
                        });
        executor.allowCoreThreadTimeOut(true);
    }

    /** Runs {@code work} on a reader thread; fails with BACK_PRESSURED if too many wait. */
    <R> CompletableFuture<R> submit(Supplier<R> work) {
        Task<R> task = new Task<>(work);
        executor.execute(task);
        watch();
        return task.result;
    }

    /** Runs work that nobody waits for, unless it would crowd out reads. */
    void offer(Runnable work) {
        if (executor.getQueue().size() <= maxQueued / OFFERED_PART) {
            executor.execute(
                    new Task<>(
                            () -> {
                                work.run();
                                return true;
                            }));
        }
    }

    /** Reads that wait for a disk that hangs hold memory which the other dirs' requests need. */
    private void watch() {
        if (!watching.get() && watching.compareAndSet(false, true)) {
            Runnable first = executor.getQueue().peek();
            later.execute(
                    () -> {
                        if (first != null && executor.getQueue().peek() == first) {
                            refuseWaiting(ErrorCode.BACK_PRESSURED, "the disk does not answer");
                        }
                        watching.set(false);
                        if (!executor.getQueue().isEmpty()) {
                            watch();
                        }
                    });
        }
    }

    private void refuseWaiting(ErrorCode code, String detail) {
        List<Runnable> waiting = new ArrayList<>();
        executor.getQueue().drainTo(waiting);
        waiting.forEach(task -> ((Task<?>) task).refuse(code, detail));
    }

    /**
     * Runs {@code work}, which is little, on this thread, or like {@link #submit} if disks are
     * slow.
     */
    <R> CompletableFuture<R> submitSmall(int blockCount, Supplier<R> work) {
        boolean few = blockCount <= FEW_BLOCKS;
        ReadPace pace = few ? fewBlocks : moreBlocks;
        if (!pace.isQuick(nanoTime.getAsLong())) {
            return submit(work);
        }
        boolean inDoubt = few && pace.isInDoubt();
        // Outside of what is timed: asked for CPU time, Linux often gives another thread its turn.
        long busyBefore = inDoubt ? THREADS.getCurrentThreadCpuTime() : 0;
        long start = nanoTime.getAsLong();
        try {
            return CompletableFuture.completedFuture(work.get());
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        } finally {
            long end = nanoTime.getAsLong();
            long busy = inDoubt ? THREADS.getCurrentThreadCpuTime() - busyBefore : 0;
            pace.took(end - start, few ? busy : MAX_BUSY_NANOS, end);
        }
    }

    /** Ends the threads once they are done with what they do; what waits fails. */
    @Override
    public void close() {
        // No interrupt: it would close the file that a thread reads, and wait for that read.
        refuseWaiting(ErrorCode.SHUTTING_DOWN, STOPPING);
        executor.shutdown();
    }
}
