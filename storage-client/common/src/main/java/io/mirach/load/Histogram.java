package io.mirach.load;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * How many requests took how long, as Prometheus tells it.
 *
 * @param upTo how many took no longer than so many seconds; the last bound is infinite
 */
public record Histogram(NavigableMap<Double, Double> upTo, double sumSeconds) {
    public static final Histogram EMPTY = new Histogram(new TreeMap<>(), 0);

    public double count() {
        return upTo.isEmpty() ? 0 : upTo.lastEntry().getValue();
    }

    public double meanSeconds() {
        return count() == 0 ? 0 : sumSeconds / count();
    }

    /** What came after {@code earlier}; everything if it was counted anew since then. */
    public Histogram since(Histogram earlier) {
        TreeMap<Double, Double> left = new TreeMap<>();
        for (Map.Entry<Double, Double> each : upTo.entrySet()) {
            double more = each.getValue() - earlier.upTo.getOrDefault(each.getKey(), 0.0);
            if (more < 0) {
                return this;
            }
            left.put(each.getKey(), more);
        }
        return new Histogram(left, Math.max(0, sumSeconds - earlier.sumSeconds));
    }

    /** Both together; the bounds are the same in every release. */
    public Histogram plus(Histogram other) {
        TreeMap<Double, Double> sum = new TreeMap<>(upTo);
        other.upTo.forEach((bound, count) -> sum.merge(bound, count, Double::sum));
        return new Histogram(sum, sumSeconds + other.sumSeconds);
    }

    /**
     * So many of all took no longer: estimated, as if they were spread evenly between two bounds.
     *
     * @param share above 0, up to 1
     */
    public double quantileSeconds(double share) {
        double rank = share * count();
        double lowerBound = 0;
        double below = 0;
        for (Map.Entry<Double, Double> each : upTo.entrySet()) {
            if (each.getValue() >= rank && each.getValue() > 0) {
                return each.getKey().isInfinite()
                        ? lowerBound
                        : lowerBound
                                + (each.getKey() - lowerBound)
                                        * (rank - below)
                                        / (each.getValue() - below);
            }
            lowerBound = each.getKey();
            below = each.getValue();
        }
        return 0;
    }
}
