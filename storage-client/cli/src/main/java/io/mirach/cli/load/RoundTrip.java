package io.mirach.cli.load;

import io.mirach.load.Histogram;
import io.mirach.load.MetricsPage.Series;
import io.mirach.load.NodeLoad;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * How long a gateway's pings took to one node and back, on the connection that carries its
 * requests.
 *
 * @param pings how many the mean is of
 */
record RoundTrip(String gateway, String node, long pings, double meanMs) {
    private static final String STAGE = "mirach_stage_duration_seconds";

    /** The slowest first. */
    static List<RoundTrip> of(List<NodeLoad> gateways) {
        List<RoundTrip> trips = new ArrayList<>();
        for (NodeLoad gateway : gateways) {
            for (Map.Entry<Series, Histogram> each : gateway.page().histograms().entrySet()) {
                Series series = each.getKey();
                Histogram pings = each.getValue();
                if (series.name().equals(STAGE)
                        && series.label("stage").equals("network")
                        && pings.count() > 0) {
                    trips.add(
                            new RoundTrip(
                                    gateway.node(),
                                    series.label("node"),
                                    Math.round(pings.count()),
                                    1000 * pings.meanSeconds()));
                }
            }
        }
        return trips.stream()
                .sorted(Comparator.comparingDouble(RoundTrip::meanMs).reversed())
                .toList();
    }
}
