package io.mirach.load;

import io.mirach.load.MetricsPage.Series;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What clients did with a volume, over all nodes.
 *
 * @param iops reads, writes, zeroes and discards per second
 * @param p99Ms 99 of 100 reads and writes were answered by the nodes within this time; 0 without
 *     any
 */
public record VolumeLoad(
        String volume,
        double iops,
        double readIops,
        double writeIops,
        double readBytesPerSecond,
        double writeBytesPerSecond,
        double p99Ms,
        double readP99Ms,
        double writeP99Ms) {
    public static final String DURATION = "mirach_volume_request_duration_seconds";
    public static final String BYTES = "mirach_volume_bytes_total";

    public double bytesPerSecond() {
        return readBytesPerSecond + writeBytesPerSecond;
    }

    /** One volume's, while nodes are added. */
    private static final class Sum {
        private final Map<String, Double> perSecond = new HashMap<>();
        private final Map<String, Double> bytesPerSecond = new HashMap<>();
        private final Map<String, Histogram> times = new HashMap<>();

        private Histogram times(String operation) {
            return times.getOrDefault(operation, Histogram.EMPTY);
        }

        private double perSecond(String operation) {
            return perSecond.getOrDefault(operation, 0.0);
        }

        VolumeLoad of(String volume) {
            return new VolumeLoad(
                    volume,
                    perSecond.values().stream().mapToDouble(Double::doubleValue).sum(),
                    perSecond("read"),
                    perSecond("write"),
                    bytesPerSecond.getOrDefault("read", 0.0),
                    bytesPerSecond.getOrDefault("write", 0.0),
                    p99Ms(times("read").plus(times("write"))),
                    p99Ms(times("read")),
                    p99Ms(times("write")));
        }
    }

    private static double p99Ms(Histogram times) {
        return 1000 * times.quantileSeconds(0.99);
    }

    /** Those that had any requests, in no order. */
    public static List<VolumeLoad> of(List<NodeLoad> nodes) {
        Map<String, Sum> sums = new HashMap<>();
        for (NodeLoad node : nodes) {
            node.page()
                    .histograms()
                    .forEach(
                            (series, times) -> {
                                if (series.name().equals(DURATION) && times.count() > 0) {
                                    add(sums, node, series, times);
                                }
                            });
        }
        List<VolumeLoad> loads = new ArrayList<>();
        sums.forEach((volume, sum) -> loads.add(sum.of(volume)));
        return loads;
    }

    private static void add(Map<String, Sum> sums, NodeLoad node, Series series, Histogram times) {
        Sum sum = sums.computeIfAbsent(series.label("volume"), first -> new Sum());
        String operation = series.label("operation");
        double bytes = node.page().values().getOrDefault(new Series(BYTES, series.labels()), 0.0);
        sum.times.merge(operation, times, Histogram::plus);
        sum.perSecond.merge(operation, times.count() / node.seconds(), Double::sum);
        sum.bytesPerSecond.merge(operation, bytes / node.seconds(), Double::sum);
    }
}
