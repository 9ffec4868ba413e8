package io.mirach.load;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** What one process tells at {@code /metrics}: of all until now, or of an interval. */
public record MetricsPage(Map<Series, Double> values, Map<Series, Histogram> histograms) {
    /** One of a metric's series. */
    public record Series(String name, Map<String, String> labels) {
        public Series {
            labels = Map.copyOf(labels);
        }

        public String label(String label) {
            return labels.getOrDefault(label, "");
        }
    }

    // It only grows while the process lives.
    private static final Series CPU = new Series("process_cpu_seconds_total", Map.of());

    /** Reads Prometheus's text format 0.0.4; a line that is not in it is skipped. */
    public static MetricsPage parse(String text) {
        Map<Series, Double> values = new HashMap<>();
        Map<Series, TreeMap<Double, Double>> buckets = new HashMap<>();
        for (String line : text.split("\n")) {
            if (line.startsWith("#")) {
                continue;
            }
            int space = line.lastIndexOf(' ');
            if (space < 1) {
                continue;
            }
            double value;
            try {
                value = number(line.substring(space + 1));
            } catch (NumberFormatException foreign) {
                continue;
            }
            Series series = series(line.substring(0, space));
            if (series.name().endsWith("_bucket") && series.labels().containsKey("le")) {
                Map<String, String> labels = new HashMap<>(series.labels());
                double bound = number(series.label("le"));
                labels.remove("le");
                buckets.computeIfAbsent(
                                new Series(without(series.name(), "_bucket"), labels),
                                first -> new TreeMap<>())
                        .put(bound, value);
            } else {
                values.put(series, value);
            }
        }
        Map<Series, Histogram> histograms = new HashMap<>();
        buckets.forEach(
                (series, upTo) -> {
                    Series sum = new Series(series.name() + "_sum", series.labels());
                    histograms.put(series, new Histogram(upTo, values.getOrDefault(sum, 0.0)));
                });
        return new MetricsPage(values, histograms);
    }

    private static double number(String text) {
        return text.equals("+Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(text);
    }

    private static String without(String name, String ending) {
        return name.substring(0, name.length() - ending.length());
    }

    private static Series series(String text) {
        int brace = text.indexOf('{');
        if (brace < 0) {
            return new Series(text, Map.of());
        }
        Map<String, String> labels = new HashMap<>();
        int at = brace + 1;
        while (at < text.length() && text.charAt(at) != '}') {
            int quote = text.indexOf("=\"", at);
            if (quote < 0) {
                break;
            }
            StringBuilder value = new StringBuilder();
            int end = quote + 2;
            for (; end < text.length() && text.charAt(end) != '"'; end++) {
                char c = text.charAt(end);
                if (c == '\\' && end + 1 < text.length()) {
                    c = text.charAt(++end);
                    value.append(c == 'n' ? '\n' : c);
                } else {
                    value.append(c);
                }
            }
            labels.put(text.substring(at, quote), value.toString());
            at = end + 1;
            if (at < text.length() && text.charAt(at) == ',') {
                at++;
            }
        }
        return new Series(text.substring(0, brace), labels);
    }

    /**
     * What came after {@code earlier}, of the same process or of the one before it. Gauges are as
     * they are now.
     */
    public MetricsPage since(MetricsPage earlier) {
        if (values.getOrDefault(CPU, 0.0) < earlier.values.getOrDefault(CPU, 0.0)) {
            // Another process: it counts from its own start.
            return this;
        }
        Map<Series, Double> newValues = new HashMap<>(values);
        newValues.replaceAll(
                (series, value) -> {
                    double before = earlier.values.getOrDefault(series, 0.0);
                    return series.name().endsWith("_total") && value >= before
                            ? value - before
                            : value;
                });
        Map<Series, Histogram> newHistograms = new HashMap<>(histograms);
        newHistograms.replaceAll(
                (series, histogram) ->
                        histogram.since(earlier.histograms.getOrDefault(series, Histogram.EMPTY)));
        return new MetricsPage(newValues, newHistograms);
    }
}
