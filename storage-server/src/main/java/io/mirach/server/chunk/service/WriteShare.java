package io.mirach.server.chunk.service;

import io.mirach.raft.FastestTime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * What a busy volume may have under way in a data dir beside quiet ones. It grows from the
 * configured share until their writes take too much longer than the fastest in the dir. That is a
 * congestion window steered by delay, as in LEDBAT (RFC 6817). Not thread-safe.
 */
@NullMarked
final class WriteShare {
    /** No write of a quiet volume should be delayed for longer, however rarely it writes. */
    static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A quiet volume should lose at most one part in so many of its time. */
    static final int LOST_PARTS = 5;

    private static final long MAX_BYTES = 64 << 20;

    private final long leastBytes;
    private final FastestTime fastest = new FastestTime();
    private long bytes;
    private boolean hasHeldBack;

    WriteShare(long leastBytes) {
        this.leastBytes = leastBytes;
        this.bytes = leastBytes;
    }

    long bytes() {
        return bytes;
    }

    /** A write has to wait because of it. Only then does a quiet write's delay allow more. */
    void heldBack() {
        hasHeldBack = true;
    }

    /** A write of any volume has succeeded. Returns its delay. */
    long took(long nanos, long nowNanos) {
        // Otherwise the queue that a grown share causes would become the standard for more growth.
        if (bytes == leastBytes) {
            fastest.age(nowNanos);
        }
        return fastest.add(nanos);
    }

    /**
     * It was a quiet volume's.
     *
     * @param intervalNanos between that volume's last two writes
     */
    void delayed(long delayNanos, long intervalNanos) {
        if (delayNanos > Math.min(MAX_DELAY_NANOS, intervalNanos / LOST_PARTS)) {
            bytes = Math.max(leastBytes, bytes - bytes / 5);
        } else if (hasHeldBack && bytes < MAX_BYTES) {
            bytes += bytes / 5;
        }
        hasHeldBack = false;
    }
}
