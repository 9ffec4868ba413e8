package io.mirach.server.telemetry;

import com.codahale.metrics.Timer;
import io.mirach.metrics.DurationBuckets;
import io.mirach.server.history.Tally;

/**
 * Finds what a timer has counted since the last load report. Confined to the thread that reports.
 */
final class Unreported {
    private Tally reported = Tally.NONE;

    /**
     * @param bytes since the timer was made
     */
    Tally take(Timer timer, long bytes) {
        if (timer.getCount() == reported.count()) {
            return Tally.NONE;
        }
        Tally before = reported;
        reported = Tally.of(DurationBuckets.of(timer), bytes);
        return reported.since(before);
    }
}
