package io.mirach.server.history;

import io.mirach.admin.watch.LoadView;
import io.mirach.server.chunk.service.VolumeTimes.Kind;

/** Adds up rows of load reports. Not thread-safe. */
final class LoadSum {
    private double reads;
    private double writes;
    private double readBytes;
    private double writeBytes;
    private Tally times = Tally.NONE;

    void add(LoadReport.Row row, double seconds) {
        Tally tally = row.tally();
        if (row.kind() == Kind.READ) {
            reads += tally.count() / seconds;
            readBytes += tally.bytes() / seconds;
        } else {
            writes += tally.count() / seconds;
        }
        if (row.kind() == Kind.WRITE) {
            writeBytes += tally.bytes() / seconds;
        }
        if (row.kind() != Kind.ZERO) {
            times = times.plus(tally);
        }
    }

    LoadView view() {
        return new LoadView(
                reads,
                writes,
                readBytes,
                writeBytes,
                1000 * times.histogram().quantileSeconds(0.99));
    }
}
