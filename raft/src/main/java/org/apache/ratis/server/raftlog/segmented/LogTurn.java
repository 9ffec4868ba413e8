package org.apache.ratis.server.raftlog.segmented;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sees to it that one thread at a time changes a log's files, and none after its close.
 * Thread-safe.
 */
@NullMarked
final class LogTurn {
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(3);

    enum State {
        IDLE,
        SCHEDULED,
        /** The kernel may have the log's buffer, or be about to get its file descriptor. */
        IN_ROUND,
        /** On a helper thread. */
        ALONE,
        /** The turn has failed, and touches neither files nor buffer any more. */
        FAILING
    }

    private final LogWriter.Log log;
    private final BooleanSupplier hasTasks;
    // Guarded by this.
    private @Nullable LogWriter writer;
    private State state = State.IDLE;
    private boolean isOpen = true;

    LogTurn(LogWriter.Log log, BooleanSupplier hasTasks) {
        this.log = log;
        this.hasTasks = hasTasks;
    }

    synchronized void start(LogWriter joined) {
        writer = joined;
        request();
    }

    /** To be called after each task that is queued. */
    synchronized void request() {
        if (state == State.IDLE && isOpen && writer != null && hasTasks.getAsBoolean()) {
            state = State.SCHEDULED;
            writer.schedule(log);
        }
    }

    /** See {@link LogWriter#wake}. */
    synchronized void hurry() {
        if (writer != null) {
            writer.wake();
        }
    }

    /** False if the log is closed, and must not be touched. */
    synchronized boolean begin(State how) {
        if (isOpen) {
            state = how;
        }
        return isOpen;
    }

    /** Before anybody hears of a failure: Ratis then closes the log, on the same thread. */
    synchronized void failing() {
        state = State.FAILING;
        notifyAll();
    }

    synchronized void end() {
        state = State.IDLE;
        notifyAll();
        request();
    }

    synchronized boolean isOpen() {
        return isOpen;
    }

    /**
     * Waits for a round, also if interrupted, and some seconds for a helper.
     *
     * @return false if that still uses the log's buffer
     */
    synchronized boolean close() {
        isOpen = false;
        boolean interrupted = false;
        long began = System.nanoTime();
        while (state == State.IN_ROUND
                || (state == State.ALONE && System.nanoTime() - began < CLOSE_NANOS)) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, CLOSE_NANOS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (writer != null) {
            writer.leave();
            writer = null;
        }
        return state != State.ALONE;
    }
}
