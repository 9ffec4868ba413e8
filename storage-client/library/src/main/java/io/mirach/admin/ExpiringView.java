package io.mirach.admin;

import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The backups or snapshots of a volume that only its previous retention rules retain.
 *
 * @param total how many it has, these included
 * @param oldestMs when the first of these was taken
 * @param newestMs when the last of these was taken
 */
public record ExpiringView(String volume, int count, int total, long oldestMs, long newestMs) {
    /** Empty if nothing expires. */
    public static Optional<ExpiringView> of(String volume, int total, LongStream takenAtMs) {
        LongSummaryStatistics all = takenAtMs.summaryStatistics();
        return all.getCount() == 0
                ? Optional.empty()
                : Optional.of(
                        new ExpiringView(
                                volume, (int) all.getCount(), total, all.getMin(), all.getMax()));
    }
}
