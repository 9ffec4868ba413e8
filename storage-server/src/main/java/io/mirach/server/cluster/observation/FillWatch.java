package io.mirach.server.cluster.observation;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Notices when a cluster fills or empties so fast that the sizes of its groups say nothing about
 * the next minute. Not thread-safe.
 */
@NullMarked
final class FillWatch {
    private static final int PART = 10;
    private static final long LEAST_BYTES = 64 << 20;
    private static final long WITHIN_NANOS = TimeUnit.SECONDS.toNanos(15);

    private long markedBytes;
    private OptionalLong markedNanos = OptionalLong.empty();

    boolean isChanging(long liveBytes, long nowNanos) {
        if (Math.abs(liveBytes - markedBytes) > Math.max(LEAST_BYTES, markedBytes / PART)) {
            markedBytes = liveBytes;
            markedNanos = OptionalLong.of(nowNanos);
        }
        return markedNanos.isPresent() && nowNanos - markedNanos.getAsLong() < WITHIN_NANOS;
    }
}
