package io.mirach.server.chunk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The threads that read from the stores, behind a bounded queue. While small reads come from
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

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    static final int FEW_BLOCKS = 4;
    // What a read of more blocks may compute; the rest counts as a wait. Scattered blocks take far
    // longer, and are better read on several processors.
    private static final long MAX_BUSY_NANOS = TimeUnit.MICROSECONDS.toNanos(60);

    private final ThreadPoolExecutor executor;
    private final LongSupplier nanoTime;
    private final ReadPace fewBlocks = new ReadPace();
    private final ReadPace moreBlocks = new ReadPace();

    ReaderThreads(int threads, int maxQueued, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        AtomicInteger number = new AtomicInteger();
        this.executor =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        0,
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
                                ((Task<?>) refused)
                                        .refuse(ErrorCode.SHUTTING_DOWN, "this node is stopping");
                            } else {
                                ((Task<?>) refused)
                                        .refuse(
                                                ErrorCode.BACK_PRESSURED,
                                                maxQueued + " reads wait already");
                            }
                        });
    }

    /** Runs {@code work} on a reader thread; fails with BACK_PRESSURED if too many wait. */
    <R> CompletableFuture<R> submit(Supplier<R> work) {
        Task<R> task = new Task<>(work);
        executor.execute(task);
        return task.result;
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
        for (Runnable waiting : executor.shutdownNow()) {
            ((Task<?>) waiting).refuse(ErrorCode.SHUTTING_DOWN, "this node is stopping");
        }
    }
}
