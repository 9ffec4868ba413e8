package io.mirach.server.store.rocks;

import io.mirach.server.store.space.FreeSpace;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.rocksdb.RateLimiter;

/**
 * How fast RocksDB writes the files of one data dir. Each sync of the Raft log waits behind them,
 * so they are spread over time: a base rate, and a multiple of what is written to the store
 * meanwhile, so that flushes and compactions keep up. There is no limit while room is scarce, or
 * while somebody waits for their end. Thread-safe.
 */
public final class BackgroundRate implements AutoCloseable {
    /** More than two threads write. No more than that, since what a period allows stays allowed. */
    public static final long UNLIMITED = 4L << 30;

    static final long BASE_BYTES_PER_SECOND = 32 << 20;
    private static final long REFILL_MICROS = 10_000;
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    // What is written is flushed, its keys are merged, and about as much is moved from garbage.
    private static final long FILED_PER_WRITTEN = 3;
    // While a compaction runs that moves blocks anyway.
    private static final long SLOWLY_FILED_PER_WRITTEN = 2;

    private final RateLimiter limiter = new RateLimiter(BASE_BYTES_PER_SECOND, REFILL_MICROS);
    private final long slowBytesPerSecond;
    private final FreeSpace freeSpace;
    private final LongSupplier nanos;
    // All below under this.
    private boolean slow;
    private int waiting;
    private long writtenBytes;
    private long countedSinceNanos;
    private long writtenPerSecond;
    private boolean closed;

    /**
     * @param slowBytesPerSecond the base rate while blocks are moved to give space back
     */
    public BackgroundRate(long slowBytesPerSecond, FreeSpace freeSpace, LongSupplier nanos) {
        this.slowBytesPerSecond = slowBytesPerSecond;
        this.freeSpace = freeSpace;
        this.nanos = nanos;
        this.countedSinceNanos = nanos.getAsLong();
        freeSpace.watch(this::fit);
        fit();
    }

    /** For RocksDB's options. */
    public RateLimiter limiter() {
        return limiter;
    }

    /** Whether blocks are moved to give space back. */
    public synchronized void setSlow(boolean slow) {
        this.slow = slow;
        // The last writes may have been long ago.
        writtenPerSecond = 0;
        fit();
    }

    /** Somebody waits for RocksDB's work, until {@link #endHurry}. */
    public synchronized void hurry() {
        waiting++;
        fit();
    }

    synchronized void endHurry() {
        waiting--;
        fit();
    }

    /** So much was written to the store. */
    synchronized void written(long bytes) {
        writtenBytes += bytes;
        long now = nanos.getAsLong();
        long elapsed = now - countedSinceNanos;
        if (elapsed >= INTERVAL_NANOS) {
            writtenPerSecond = (long) (writtenBytes * 1e9 / elapsed);
            writtenBytes = 0;
            countedSinceNanos = now;
            fit();
        }
    }

    private synchronized void fit() {
        if (!closed) {
            limiter.setBytesPerSecond(bytesPerSecond());
        }
    }

    private long bytesPerSecond() {
        if (waiting > 0 || freeSpace.isShort()) {
            return UNLIMITED;
        }
        return slow
                ? slowBytesPerSecond + SLOWLY_FILED_PER_WRITTEN * writtenPerSecond
                : BASE_BYTES_PER_SECOND + FILED_PER_WRITTEN * writtenPerSecond;
    }

    /** How long to move so many bytes shall take, if nobody waits for it. */
    public Duration timeFor(long bytes) {
        return Duration.ofMillis(bytes * 1000 / slowBytesPerSecond);
    }

    @Override
    public synchronized void close() {
        closed = true;
        limiter.close();
    }
}
