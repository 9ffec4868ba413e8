package io.mirach.server.admin.health;

import io.mirach.admin.DfView;
import io.mirach.admin.watch.OverviewView;
import io.mirach.server.history.LoadHistory;
import io.mirach.server.store.space.FreeSpace;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** When space runs out at the pace of the last hour. Pure. */
final class Forecast {
    private static final long SHORTEST_MS = TimeUnit.MINUTES.toMillis(2);
    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);
    private static final long HORIZON_MS = 3650 * DAY_MS;

    private Forecast() {}

    static OverviewView.Space of(DfView df, LoadHistory.Growth growth) {
        boolean known = growth.observedMs() >= SHORTEST_MS;
        double bytesPerMs = known ? (double) growth.bytes() / growth.observedMs() : 0;
        double fullInMs =
                bytesPerMs > 0 ? bytesUntilFull(df) / bytesPerMs : Double.POSITIVE_INFINITY;
        if (df.rows().stream().anyMatch(dir -> dir.fill() == DfView.Fill.FULL)) {
            fullInMs = 0;
        }
        return new OverviewView.Space(
                df.totals().totalBytes(),
                df.totals().usedBytes(),
                df.totals().availableBytes(),
                known ? OptionalLong.of(Math.round(bytesPerMs * DAY_MS)) : OptionalLong.empty(),
                fullInMs <= HORIZON_MS
                        ? OptionalLong.of(Math.round(fullInMs))
                        : OptionalLong.empty(),
                growth.observedMs());
    }

    /** One full disk stops its groups. Each is taken to grow in proportion to what it holds. */
    private static double bytesUntilFull(DfView df) {
        // The totals are the tighter limit where data dirs share a file system.
        double bytes = usable(df.totals().totalBytes(), df.totals().availableBytes());
        for (DfView.Row dir : df.rows()) {
            if (dir.usedBytes() > 0) {
                double share = (double) dir.usedBytes() / df.totals().usedBytes();
                bytes = Math.min(bytes, usable(dir.capacityBytes(), dir.availableBytes()) / share);
            }
        }
        return bytes;
    }

    private static double usable(long totalBytes, long availableBytes) {
        return (double) Math.max(0, availableBytes - FreeSpace.leastReserveBytes(totalBytes));
    }
}
