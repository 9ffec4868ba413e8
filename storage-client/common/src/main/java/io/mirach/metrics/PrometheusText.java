package io.mirach.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import io.mirach.metrics.Metrics.CountedTimer;
import io.mirach.metrics.Metrics.Family;
import io.mirach.metrics.Metrics.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Writes a registry as Prometheus reads it: text format 0.0.4, or OpenMetrics 1.0.0. */
final class PrometheusText {
    private final StringBuilder out = new StringBuilder(32 << 10);
    private final boolean openMetrics;

    private PrometheusText(boolean openMetrics) {
        this.openMetrics = openMetrics;
    }

    static Metrics.Page write(
            Map<String, Metric> metrics, Map<String, Family> families, boolean openMetrics) {
        PrometheusText text = new PrometheusText(openMetrics);
        // All of one family must stand together, under its type.
        Map<String, Map<String, Metric>> byFamily = new TreeMap<>();
        metrics.forEach(
                (name, metric) ->
                        byFamily.computeIfAbsent(
                                        familyName(name, families), family -> new TreeMap<>())
                                .put(name, metric));
        byFamily.forEach((name, members) -> text.family(name, families.get(name), members));
        if (openMetrics) {
            text.out.append("# EOF\n");
        }
        return new Metrics.Page(
                openMetrics
                        ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                        : "text/plain; version=0.0.4; charset=utf-8",
                text.out.toString().getBytes(StandardCharsets.UTF_8));
    }

    private static String familyName(String metric, Map<String, Family> families) {
        int labels = metric.indexOf('{');
        String name = labels < 0 ? metric : metric.substring(0, labels);
        String withoutSuffix = name.replaceAll("_(count|sum)$", "");
        return families.containsKey(withoutSuffix) ? withoutSuffix : name;
    }

    private void family(String name, Family family, Map<String, Metric> members) {
        String shown =
                openMetrics && family.type() == Type.COUNTER
                        ? name.replaceAll("_total$", "")
                        : name;
        String help = family.help().replace("\\", "\\\\").replace("\n", "\\n");
        out.append("# HELP ").append(shown).append(' ').append(help).append('\n');
        out.append("# TYPE ").append(shown).append(' ');
        out.append(family.type().name().toLowerCase(Locale.ROOT)).append('\n');
        members.forEach(this::metric);
    }

    private void metric(String name, Metric metric) {
        if (metric instanceof CountedTimer timer) {
            histogram(name, timer);
        } else if (metric instanceof Counter counter) {
            sample(name, (double) counter.getCount());
        } else if (metric instanceof Gauge<?> gauge) {
            sample(name, ((Number) gauge.getValue()).doubleValue());
        } else {
            throw new IllegalStateException("nothing here makes a " + metric.getClass());
        }
    }

    private void histogram(String name, CountedTimer timer) {
        int at = name.indexOf('{');
        String family = at < 0 ? name : name.substring(0, at);
        String labels = at < 0 ? "" : name.substring(at + 1, name.length() - 1);
        DurationBuckets buckets = timer.buckets();
        long[] counts = buckets.cumulative();
        for (int i = 0; i < counts.length; i++) {
            String bound = i < counts.length - 1 ? bound(DurationBuckets.SHOWN_SECONDS[i]) : "+Inf";
            out.append(family).append("_bucket{").append(labels);
            out.append(labels.isEmpty() ? "" : ",").append("le=\"").append(bound).append("\"} ");
            out.append(counts[i]).append('\n');
        }
        String braced = labels.isEmpty() ? "" : "{" + labels + "}";
        out.append(family).append("_count").append(braced).append(' ');
        out.append(counts[counts.length - 1]).append('\n');
        sample(family + "_sum" + braced, buckets.sumSeconds());
    }

    /** OpenMetrics prescribes 0.00025. In the older format scripts look for 2.5E-4. */
    private String bound(double seconds) {
        return openMetrics && seconds < 1
                ? BigDecimal.valueOf(seconds).stripTrailingZeros().toPlainString()
                : Double.toString(seconds);
    }

    private void sample(String name, double value) {
        String text =
                Double.isInfinite(value) ? (value > 0 ? "+Inf" : "-Inf") : Double.toString(value);
        out.append(name).append(' ').append(text).append('\n');
    }
}
