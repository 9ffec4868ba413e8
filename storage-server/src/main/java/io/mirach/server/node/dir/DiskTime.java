package io.mirach.server.node.dir;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/** How long a data dir waits for its disk of late, for logs or for states. Thread-safe. */
final class DiskTime {
    // The first entries after a start load classes. On a busy machine, that takes seconds.
    private static final Duration WARM_UP = Duration.ofSeconds(30);

    private final LongSupplier nanoTime;
    private final AtomicReference<OptionalLong> firstNanos =
            new AtomicReference<>(OptionalLong.empty());

    DiskTime(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * The warm-up begins with the first call: opening the groups may take as long.
     *
     * @param sync how long an fsync of a log takes
     * @param applying for how long an entry has been applied
     */
    Duration of(Duration sync, Duration applying) {
        long now = nanoTime.getAsLong();
        long begun = firstNanos.updateAndGet(at -> OptionalLong.of(at.orElse(now))).getAsLong();
        long applyingNanos = Math.min(applying.toNanos(), now - begun - WARM_UP.toNanos());
        return Duration.ofNanos(Math.max(sync.toNanos(), applyingNanos));
    }
}
