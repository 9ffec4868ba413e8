package io.mirach.backup.chain;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Spaces out the bytes of jobs. An automatic rate rises until the jobs' requests queue in the
 * cluster, since guests wait in the same queues. Thread-safe.
 */
final class Rate {
    static final long PERIOD_NANOS = Duration.ofMillis(200).toNanos();
    static final long MAX_DELAY_NANOS = Duration.ofMillis(2).toNanos();

    /** So much of a pause may be made up for. */
    private static final long BURST_NANOS = Duration.ofMillis(100).toNanos();

    private static final double UP = 1.25;
    private static final double DOWN = 0.7;

    private final long least;
    private final boolean isAutomatic;
    // All below is guarded by this. By the logarithm of a request's size.
    private final long[] fastestNanos = new long[Integer.SIZE + 1];
    private double bytesPerSecond;
    private long paidUntilNanos = System.nanoTime();
    private long periodNanos = paidUntilNanos;
    private long periodBytes;
    private long periodDelayNanos;
    private int periodRequests;

    private Rate(long least, boolean isAutomatic) {
        if (least < 0) {
            throw new IllegalArgumentException("a negative rate: " + least);
        }
        this.least = least;
        this.isAutomatic = isAutomatic;
        this.bytesPerSecond = (double) least;
        Arrays.fill(fastestNanos, Long.MAX_VALUE);
    }

    /**
     * @param bytesPerSecond 0 for no limit, or {@link Pace#AUTOMATIC}
     * @param least of an automatic rate
     */
    static Rate of(long bytesPerSecond, long least) {
        return bytesPerSecond == Pace.AUTOMATIC
                ? new Rate(least, true)
                : new Rate(bytesPerSecond, false);
    }

    synchronized double bytesPerSecond() {
        return bytesPerSecond;
    }

    /** Returns early at an interrupt, which stays set. */
    void take(long bytes) {
        if (least == 0) {
            return;
        }
        long due = pay(bytes);
        while (due - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(due - System.nanoTime());
        }
    }

    private synchronized long pay(long bytes) {
        // A long burst at a high rate would be a queue itself.
        long burstNanos = bytesPerSecond > (double) least ? MAX_DELAY_NANOS : BURST_NANOS;
        paidUntilNanos =
                Math.max(paidUntilNanos, System.nanoTime() - burstNanos)
                        + (long) ((double) bytes * 1e9 / bytesPerSecond);
        return paidUntilNanos;
    }

    /** A request was just sent to the cluster. */
    void watch(CompletableFuture<?> request, int bytes) {
        if (isAutomatic && !request.isDone()) {
            long sentNanos = System.nanoTime();
            request.thenRun(() -> answered(bytes, sentNanos, System.nanoTime()));
        }
    }

    synchronized void answered(int bytes, long sentNanos, long nowNanos) {
        int size = Integer.numberOfLeadingZeros(bytes);
        fastestNanos[size] = Math.min(fastestNanos[size], nowNanos - sentNanos);
        periodDelayNanos += nowNanos - sentNanos - fastestNanos[size];
        periodBytes += bytes;
        periodRequests++;
        if (nowNanos - periodNanos < PERIOD_NANOS) {
            return;
        }
        double reached = (double) periodBytes * 1e9 / (double) (nowNanos - periodNanos);
        boolean queues = periodDelayNanos / periodRequests > MAX_DELAY_NANOS;
        // A rate that was not used proves nothing.
        bytesPerSecond =
                Math.max(
                        (double) least,
                        queues ? DOWN * reached : Math.min(UP * bytesPerSecond, 2 * reached));
        periodNanos = nowNanos;
        periodBytes = 0;
        periodDelayNanos = 0;
        periodRequests = 0;
    }
}
