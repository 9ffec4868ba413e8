package io.mirach.server.move;

import java.util.concurrent.TimeUnit;

/**
 * Has a copy rest three times as long as it works, while clients use its disks. Not thread-safe.
 */
final class Yielding {
    // After a shorter rest, the pages that were under way would hardly be finished.
    private static final long MIN_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long MAX_REST_NANOS = TimeUnit.SECONDS.toNanos(1);

    private long owedNanos;
    private long resumedNanos;
    private long seenBytes = -1;

    Yielding(long nowNanos) {
        resumedNanos = nowNanos;
    }

    /**
     * Returns how long to wait before the next page.
     *
     * @param pacedNanos how long the copy's rate has it wait anyway
     * @param clientBytes a count that changes with each request of a client
     */
    long waitNanos(long pacedNanos, long clientBytes, long nowNanos) {
        owedNanos = Math.max(0, owedNanos + 3 * (nowNanos - resumedNanos) - pacedNanos);
        long wait = pacedNanos;
        if (owedNanos >= MIN_REST_NANOS) {
            if (seenBytes >= 0 && clientBytes != seenBytes) {
                wait += Math.min(owedNanos, MAX_REST_NANOS);
            }
            seenBytes = clientBytes;
            owedNanos = 0;
        }
        resumedNanos = nowNanos + wait;
        return wait;
    }
}
