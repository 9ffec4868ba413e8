package io.mirach.admin.watch;

import java.util.List;
import java.util.Optional;

/**
 * Up to an hour of load, in columns of equal length. A point that was not measured is null.
 *
 * @param firstMs the time of the first point, since 1970
 * @param stepMs from one point to the next
 * @param p99Ms also null without reads and writes
 */
public record HistoryView(
        long firstMs,
        long stepMs,
        List<Optional<Double>> readIops,
        List<Optional<Double>> writeIops,
        List<Optional<Double>> readBytesPerSecond,
        List<Optional<Double>> writeBytesPerSecond,
        List<Optional<Double>> p99Ms) {}
