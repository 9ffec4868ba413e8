package io.mirach.metrics;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Gauges whose labels come and go, such as those of replicas. Thread-safe. */
public final class ChangingGauges {
    private final MetricRegistry registry;
    private final Map<String, Metrics.Family> families;
    private volatile Map<String, Double> values = Map.of();

    ChangingGauges(MetricRegistry registry, Map<String, Metrics.Family> families) {
        this.registry = registry;
        this.families = families;
    }

    /** What there is at one moment. Not thread-safe. */
    public final class Look {
        private final Map<String, Double> seen = new HashMap<>();

        /**
         * @param labels names and values in turn
         */
        public void add(String name, String help, double value, String... labels) {
            families.putIfAbsent(name, new Metrics.Family(Metrics.Type.GAUGE, help));
            seen.put(Metrics.labelled(name, labels), value);
        }

        /** As {@link #add}, of a value that only grows. */
        public void count(String name, String help, double value, String... labels) {
            families.putIfAbsent(name, new Metrics.Family(Metrics.Type.COUNTER, help));
            add(name, help, value, labels);
        }

        /** Takes the place of the look before: what is not in this one is gone. */
        public void show() {
            replace(seen);
        }
    }

    public Look look() {
        return new Look();
    }

    private synchronized void replace(Map<String, Double> seen) {
        Set<String> gone = new HashSet<>(values.keySet());
        gone.removeAll(seen.keySet());
        Set<String> added = new HashSet<>(seen.keySet());
        added.removeAll(values.keySet());
        values = seen;
        gone.forEach(registry::remove);
        for (String name : added) {
            Gauge<Double> gauge = () -> values.getOrDefault(name, Double.NaN);
            registry.register(name, gauge);
        }
    }
}
