package io.mirach.cli;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * What a command does when its process is told to end, by Ctrl-C or SIGTERM, before it is done. It
 * says what it leaves. One that has to clean up has its thread interrupted and its child processes
 * ended, and the process waits for it, but not for ever. The process then exits with the signal's
 * number (130, 143).
 */
public final class OrderlyEnd {
    private static final Duration CLEANING_LIMIT = Duration.ofSeconds(10);
    private static final Duration NOTHING_TO_CLEAN_LIMIT = Duration.ofMillis(500);
    private static final Set<OrderlyEnd> WORKING = ConcurrentHashMap.newKeySet();

    /** What a command does. */
    public interface Work<T, E extends Exception> {
        T run() throws E, InterruptedException;
    }

    private final PrintWriter err;
    private final boolean cleansUp;
    private final Duration limit;
    private final Thread worker = Thread.currentThread();
    private final CountDownLatch done = new CountDownLatch(1);
    private volatile boolean told;
    private volatile String leftBehind = "";

    private OrderlyEnd(PrintWriter err, boolean cleansUp, Duration limit) {
        this.err = err;
        this.cleansUp = cleansUp;
        this.limit = limit;
    }

    /** For work of this thread that cleans up when it is interrupted. */
    public static OrderlyEnd cleaningUp(PrintWriter err) {
        return cleaningUp(err, CLEANING_LIMIT);
    }

    /**
     * As {@link #cleaningUp(PrintWriter)}.
     *
     * @param limit how long the process waits for it
     */
    static OrderlyEnd cleaningUp(PrintWriter err, Duration limit) {
        return new OrderlyEnd(err, true, limit);
    }

    /** For work that can end anywhere: nothing but the message delays the end. */
    public static OrderlyEnd atOnce(PrintWriter err) {
        return new OrderlyEnd(err, false, Duration.ZERO);
    }

    /** What the user must know if the command ended now; empty if there is nothing. */
    public OrderlyEnd leaves(String what) {
        leftBehind = what;
        return this;
    }

    /** Does it, once. Never returns if the process is ending. */
    public <T, E extends Exception> T during(Work<T, E> work) throws E, InterruptedException {
        Thread hook = new Thread(this::tell, "orderly-end");
        Runtime.getRuntime().addShutdownHook(hook);
        WORKING.add(this);
        try {
            return work.run();
        } finally {
            done.countDown();
            WORKING.remove(this);
            removeOrStop(hook);
        }
    }

    /** For a shutdown hook that takes away something that the work needs to clean up. */
    static void awaitCleanUps() {
        try {
            for (OrderlyEnd end : WORKING) {
                end.done.await(end.limit.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** If the process is ending, only that thread still has something to say. */
    private static void removeOrStop(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            CountDownLatch never = new CountDownLatch(1);
            while (true) {
                try {
                    never.await();
                } catch (InterruptedException again) {
                    // By the hook itself: the process ends all the same.
                    continue;
                }
            }
        }
    }

    /** Has the work end; returns when it has, or after the limit. */
    void tell() {
        if (done.getCount() == 0) {
            return;
        }
        told = true;
        boolean ended = !cleansUp || cleanedUp();
        String left = leftBehind;
        err.println(
                "ended before it was done"
                        + (ended ? "" : ", and before it had cleaned up")
                        + (left.isEmpty() ? "" : ": " + left));
        err.flush();
    }

    private boolean cleanedUp() {
        worker.interrupt();
        // It may wait for one of them, or for a file to open, and neither can be interrupted.
        ProcessHandle.current().children().forEach(ProcessHandle::destroy);
        Duration patience = leftBehind.isEmpty() ? NOTHING_TO_CLEAN_LIMIT : limit;
        try {
            return done.await(patience.toNanos(), TimeUnit.NANOSECONDS) || leftBehind.isEmpty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Whether the process was told to end. */
    public boolean told() {
        return told;
    }
}
