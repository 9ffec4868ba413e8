package io.mirach.load;

import io.mirach.load.MetricsPage.Series;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Where the time of one volume's reads or writes went.
 *
 * @param perSecond how many there were
 * @param meanMs from a request's arrival at a node until it was done there
 * @param places the one that took most first; together they are all of the time
 * @param shared whether other volumes wrote on the same nodes: stages are measured for all volumes
 *     together, so what is said of them is the average of all writes there. Always true for a
 *     tenant, who may not learn of other volumes
 */
public record TimeSpent(
        double perSecond, double meanMs, double p99Ms, List<Place> places, boolean shared) {
    public static final String STAGE = "mirach_stage_duration_seconds";

    /**
     * What no stage covers: checksums, and the turn of a volume that writes more than its share.
     */
    static final String OTHER = "other";

    // A volume that has more than this of a node's writes is as good as alone there.
    private static final double ALONE = 0.95;

    /**
     * A part of it.
     *
     * @param stage as in the metric, or {@link #OTHER}; empty for reads, which have none
     * @param dir the data dir; empty where none is to blame
     * @param meanMs of each request of the volume, wherever it was served
     * @param share of all its time, up to 1
     */
    public record Place(String node, String dir, String stage, double meanMs, double share) {
        /** {@code sync on node-2 (/data/a)}. */
        public String words() {
            return (stage.isEmpty() ? "on " : stage + " on ")
                    + node
                    + (dir.isEmpty() ? "" : " (" + dir + ")");
        }
    }

    /** By stage alone, for a caller who may not know of nodes and other volumes. */
    public TimeSpent withoutNodes() {
        Map<String, Place> stages = new HashMap<>();
        for (Place place : places) {
            Place sum = stages.getOrDefault(place.stage(), new Place("", "", "", 0, 0));
            stages.put(
                    place.stage(),
                    new Place(
                            "",
                            "",
                            place.stage(),
                            sum.meanMs() + place.meanMs(),
                            sum.share() + place.share()));
        }
        return new TimeSpent(
                perSecond,
                meanMs,
                p99Ms,
                stages.values().stream()
                        .sorted(Comparator.comparingDouble(Place::share).reversed())
                        .toList(),
                true);
    }

    private record Seconds(String node, String dir, String stage, double seconds) {}

    public static TimeSpent ofReads(String volume, List<NodeLoad> nodes) {
        List<Seconds> parts = new ArrayList<>();
        for (NodeLoad node : nodes) {
            double seconds = times(volume, "read", node).sumSeconds();
            parts.add(new Seconds(node.node(), "", "", seconds));
        }
        return of(volume, "read", nodes, parts, false);
    }

    public static TimeSpent ofWrites(String volume, List<NodeLoad> nodes) {
        List<Seconds> parts = new ArrayList<>();
        boolean shared = false;
        for (NodeLoad node : nodes) {
            Histogram mine = times(volume, "write", node);
            if (mine.count() > 0) {
                double writes = writes(node);
                shared |= mine.count() < ALONE * writes;
                parts.addAll(stages(node, mine, writes));
            }
        }
        return of(volume, "write", nodes, parts, shared);
    }

    /** Each write is in each stage once, so any of them has the number of all writes. */
    private static double writes(NodeLoad node) {
        return node.page().histograms().entrySet().stream()
                .filter(each -> each.getKey().name().equals(STAGE))
                .filter(each -> each.getKey().label("stage").equals("apply"))
                .mapToDouble(each -> each.getValue().count())
                .sum();
    }

    /**
     * The volume's part of the stages, by the number of its writes; and what is left of its time.
     */
    private static List<Seconds> stages(NodeLoad node, Histogram mine, double writes) {
        double part = writes == 0 ? 0 : Math.min(1, mine.count() / writes);
        List<Seconds> stages = new ArrayList<>();
        double sum = 0;
        for (Map.Entry<Series, Histogram> each : node.page().histograms().entrySet()) {
            if (each.getKey().name().equals(STAGE)) {
                double seconds = part * each.getValue().sumSeconds();
                sum += seconds;
                stages.add(
                        new Seconds(
                                node.node(),
                                each.getKey().label("dir"),
                                each.getKey().label("stage"),
                                seconds));
            }
        }
        double total = mine.sumSeconds();
        if (sum > total) {
            // The other volumes' writes took longer than these.
            double scale = total / sum;
            return stages.stream()
                    .map(s -> new Seconds(s.node(), s.dir(), s.stage(), scale * s.seconds()))
                    .toList();
        }
        stages.add(new Seconds(node.node(), "", OTHER, total - sum));
        return stages;
    }

    private static Histogram times(String volume, String operation, NodeLoad node) {
        return node.page()
                .histograms()
                .getOrDefault(
                        new Series(
                                VolumeLoad.DURATION,
                                Map.of("volume", volume, "operation", operation)),
                        Histogram.EMPTY);
    }

    private static TimeSpent of(
            String volume,
            String operation,
            List<NodeLoad> nodes,
            List<Seconds> parts,
            boolean shared) {
        Histogram all = Histogram.EMPTY;
        double perSecond = 0;
        for (NodeLoad node : nodes) {
            Histogram here = times(volume, operation, node);
            all = all.plus(here);
            perSecond += here.count() / node.seconds();
        }
        double count = Math.max(1, all.count());
        double seconds = all.sumSeconds();
        List<Place> places =
                parts.stream()
                        .filter(part -> part.seconds() > 0)
                        .sorted(Comparator.comparingDouble(Seconds::seconds).reversed())
                        .map(
                                part ->
                                        new Place(
                                                part.node(),
                                                part.dir(),
                                                part.stage(),
                                                1000 * part.seconds() / count,
                                                part.seconds() / seconds))
                        .toList();
        return new TimeSpent(
                perSecond,
                1000 * all.meanSeconds(),
                1000 * all.quantileSeconds(0.99),
                places,
                shared);
    }
}
