package io.mirach.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Timer;
import com.codahale.metrics.jmx.JmxReporter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/**
 * All that one process measures, in a registry of Dropwizard. Names carry their labels as
 * Prometheus writes them, {@code mirach_requests_total{code="OK",opcode="READ"}}, so that JMX and
 * {@code /metrics} show the same. Thread-safe.
 */
public final class Metrics {
    /** As Prometheus names them. */
    enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM,
        SUMMARY
    }

    /** All metrics of one name. */
    record Family(Type type, String help) {}

    /** A timer whose buckets can be shown. */
    static final class CountedTimer extends Timer {
        private final DurationBuckets buckets;

        CountedTimer() {
            this(new DurationBuckets());
        }

        private CountedTimer(DurationBuckets buckets) {
            super(buckets);
            this.buckets = buckets;
        }

        DurationBuckets buckets() {
            return buckets;
        }
    }

    /** Drops all metrics with that label, since what it stands for is gone. */
    public void forget(String label, String value) {
        String labelled = labelled("", label, value);
        String inner = labelled.substring(1, labelled.length() - 1);
        registry.removeMatching(
                (name, metric) -> name.contains("{" + inner) || name.contains("," + inner));
    }

    /** What JMX shows. */
    public interface Beans extends AutoCloseable {
        @Override
        void close();
    }

    /** The answer to a scrape. */
    public record Page(String contentType, byte[] text) {}

    private final MetricRegistry registry = new MetricRegistry();
    private final Map<String, Family> families = new ConcurrentHashMap<>();
    private final List<Runnable> refreshes = new CopyOnWriteArrayList<>();

    private Metrics() {}

    /** With those of the JVM and the process. */
    public static Metrics ofThisProcess() {
        Metrics metrics = new Metrics();
        JvmMetrics.register(metrics);
        ProcessMetrics.register(metrics);
        return metrics;
    }

    /**
     * The same one for the same name and labels.
     *
     * @param labels names and values in turn
     */
    public Counter counter(String name, String help, String... labels) {
        families.putIfAbsent(name, new Family(Type.COUNTER, help));
        return registry.counter(labelled(name, labels));
    }

    /** Of durations, shown as a histogram; else as {@link #counter}. */
    public Timer timer(String name, String help, String... labels) {
        families.putIfAbsent(name, new Family(Type.HISTOGRAM, help));
        return registry.timer(labelled(name, labels), CountedTimer::new);
    }

    /**
     * @param value asked whenever somebody looks
     */
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        register(name, new Family(Type.GAUGE, help), value, labels);
    }

    /** As {@link #gauge}, of something that is counted elsewhere. */
    public void count(String name, String help, DoubleSupplier value, String... labels) {
        register(name, new Family(Type.COUNTER, help), value, labels);
    }

    /** Two of them: how many there were, and their sum. */
    void summary(
            String name, String help, DoubleSupplier count, DoubleSupplier sum, String... labels) {
        Family family = new Family(Type.SUMMARY, help);
        families.putIfAbsent(name, family);
        register(name + "_count", family, count, labels);
        register(name + "_sum", family, sum, labels);
    }

    private void register(String name, Family family, DoubleSupplier value, String... labels) {
        families.putIfAbsent(name, family);
        Gauge<Double> gauge = value::getAsDouble;
        registry.register(labelled(name, labels), gauge);
    }

    /**
     * Gauges whose labels come and go.
     *
     * @param look gives all that there are now; called before each scrape
     */
    public void changing(Runnable look) {
        refreshes.add(look);
    }

    /** To be filled by a {@link #changing} look. */
    public ChangingGauges changingGauges() {
        return new ChangingGauges(registry, families);
    }

    /**
     * Shows all of it in the JVM's management beans, too, as {@code io.mirach:type=...,name=...}.
     *
     * @return ends that
     */
    public Beans showByJmx() {
        refreshes.forEach(Runnable::run);
        JmxReporter beans =
                JmxReporter.forRegistry(registry)
                        .createsObjectNamesWith((type, domain, name) -> beanName(type, name))
                        .build();
        beans.start();
        return beans::close;
    }

    private static ObjectName beanName(String type, String name) {
        try {
            return new ObjectName("io.mirach:type=" + type + ",name=" + ObjectName.quote(name));
        } catch (MalformedObjectNameException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Everything as of now.
     *
     * @param accept the request's Accept header, or null: OpenMetrics for who asks for it,
     *     Prometheus's text format 0.0.4 for all others
     */
    public Page page(String accept) {
        refreshes.forEach(Runnable::run);
        return PrometheusText.write(
                registry.getMetrics(),
                families,
                accept != null && accept.contains("application/openmetrics-text"));
    }

    /** As Prometheus writes it, with the labels in the order of their names. */
    static String labelled(String name, String... labels) {
        if (labels.length == 0) {
            return name;
        }
        Map<String, String> sorted = new TreeMap<>();
        for (int i = 0; i < labels.length; i += 2) {
            sorted.put(labels[i], labels[i + 1]);
        }
        StringBuilder text = new StringBuilder(name);
        char before = '{';
        for (Map.Entry<String, String> label : sorted.entrySet()) {
            text.append(before).append(label.getKey()).append("=\"");
            text.append(
                    label.getValue()
                            .replace("\\", "\\\\")
                            .replace("\"", "\\\"")
                            .replace("\n", "\\n"));
            text.append('"');
            before = ',';
        }
        return text.append('}').toString();
    }
}
