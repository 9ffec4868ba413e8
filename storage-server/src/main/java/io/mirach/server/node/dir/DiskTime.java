package io.mirach.server.node.dir;

import java.time.Duration;
import java.util.function.LongSupplier;

/** How long a data dir waits for its disk of late, for logs or for states. Thread-safe. */
final class DiskTime {
    // The first entries after a start load classes. On a busy machine, that takes seconds.
    private static final Duration WARM_UP = Duration.ofSeconds(30);

    private final LongSupplier nanoTime;
    private final long warmNanos;

    /** For a data dir that has just been opened. */
    DiskTime(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.warmNanos = nanoTime.getAsLong() + WARM_UP.toNanos();
    }

    /**
     * @param sync how long an fsync of a log takes
     * @param applying for how long an entry has been applied
     */
    Duration of(Duration sync, Duration applying) {
        long applyingNanos = Math.min(applying.toNanos(), nanoTime.getAsLong() - warmNanos);
        return Duration.ofNanos(Math.max(sync.toNanos(), applyingNanos));
    }
}
