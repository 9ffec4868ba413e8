package io.mirach.server.store.segment;

import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/**
 * What a disk's cleaner has done since the start.
 *
 * @param freedBytes the size of the segments that it has deleted
 * @param scannedBytes of the index, by passes
 * @param rewrittenRecords those of the stripes whose blocks have moved
 */
@NullMarked
public record CleanerTotals(
        LongAdder movedBytes,
        LongAdder freedBytes,
        LongAdder passes,
        LongAdder scannedBytes,
        LongAdder rewrittenRecords) {
    CleanerTotals() {
        this(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder());
    }
}
