package io.mirach.cli.load;

import io.mirach.load.Histogram;
import io.mirach.load.MetricsPage.Series;
import io.mirach.load.NodeLoad;
import io.mirach.load.TimeSpent;
import io.mirach.load.TimeSpent.Place;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Adds what only gateways know to the time that nodes tell. Stateless. */
final class ClientTime {
    private static final String REQUESTS = "mirach_gateway_request_duration_seconds";
    private static final String STAGE = "mirach_stage_duration_seconds";

    private ClientTime() {}

    /**
     * The same as clients see it, with what they wait for in their gateways and in the network.
     * What gateways do not tell leaves it as it is.
     *
     * @param gateways those that have the volume
     */
    static TimeSpent of(String volume, String operation, TimeSpent nodes, List<NodeLoad> gateways) {
        Map<String, String> labels = Map.of("volume", volume, "operation", operation);
        Map<String, String> stage =
                Map.of("volume", volume, "operation", operation, "stage", "gateway");
        Histogram all = Histogram.EMPTY;
        Histogram waits = Histogram.EMPTY;
        double perSecond = 0;
        List<String> names = new ArrayList<>();
        for (NodeLoad gateway : gateways) {
            Map<Series, Histogram> told = gateway.page().histograms();
            Histogram requests = told.getOrDefault(new Series(REQUESTS, labels), Histogram.EMPTY);
            if (requests.count() > 0) {
                names.add(gateway.node());
                all = all.plus(requests);
                perSecond += requests.count() / gateway.seconds();
                waits = waits.plus(told.getOrDefault(new Series(STAGE, stage), Histogram.EMPTY));
            }
        }
        if (names.isEmpty() || nodes.perSecond() == 0) {
            return nodes;
        }
        String where = String.join(", ", names);
        double waitMs = 1000 * waits.meanSeconds();
        // Parts of a large request are served at the same time: then nodes tell more than it took.
        double networkMs = Math.max(0, 1000 * all.meanSeconds() - waitMs - nodes.meanMs());
        double totalMs = waitMs + networkMs + nodes.meanMs();
        List<Place> places = new ArrayList<>();
        places.add(new Place(where, "", "gateway", waitMs, waitMs / totalMs));
        places.add(new Place(where, "", "network", networkMs, networkMs / totalMs));
        for (Place each : nodes.places()) {
            places.add(
                    new Place(
                            each.node(),
                            each.dir(),
                            each.stage(),
                            each.meanMs(),
                            each.meanMs() / totalMs));
        }
        return new TimeSpent(
                perSecond,
                totalMs,
                1000 * all.quantileSeconds(0.99),
                places.stream()
                        .sorted(Comparator.comparingDouble(Place::meanMs).reversed())
                        .toList(),
                nodes.shared());
    }
}
