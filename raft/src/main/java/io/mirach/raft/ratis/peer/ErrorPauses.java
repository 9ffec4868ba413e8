package io.mirach.raft.ratis.peer;

import java.util.concurrent.TimeUnit;

/** An appender's pauses, which double with each error in a row. Confined to its loop. */
final class ErrorPauses {
    private static final long ERROR_PAUSE_MILLIS = 10;
    private static final long MAX_ERROR_PAUSE_MILLIS = 1000;

    private int errors;
    private long pausedUntilNanos;
    private boolean paused;

    /** Counts an error, and returns the length of the pause that begins. */
    long beginMillis() {
        long pause = Math.min(MAX_ERROR_PAUSE_MILLIS, ERROR_PAUSE_MILLIS << Math.min(errors, 10));
        errors++;
        paused = true;
        pausedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pause);
        return pause;
    }

    boolean isPausing() {
        paused = paused && System.nanoTime() - pausedUntilNanos < 0;
        return paused;
    }

    void failedWithoutPause() {
        errors++;
    }

    boolean hasFailed() {
        return errors > 0;
    }

    void succeeded() {
        errors = 0;
    }
}
