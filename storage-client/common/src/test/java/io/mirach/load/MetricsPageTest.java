package io.mirach.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mirach.load.MetricsPage.Series;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetricsPageTest {
    private static final Series TIME = new Series("t_seconds", Map.of("op", "a \"b\"\\c\n,}"));
    private static final Series BYTES = new Series("b_total", Map.of());

    /** So many took up to 1 ms, up to 10 ms, and longer. */
    private static MetricsPage page(double cpu, int short1, int medium, int longer, double sum) {
        String labels = "op=\"a \\\"b\\\"\\\\c\\n,}\"";
        return MetricsPage.parse(
                """
                # HELP t_seconds Time.
                # TYPE t_seconds histogram
                t_seconds_bucket{%1$s,le="0.001"} %2$d
                t_seconds_bucket{%1$s,le="0.01"} %3$d
                t_seconds_bucket{%1$s,le="+Inf"} %4$d
                t_seconds_count{%1$s} %4$d
                t_seconds_sum{%1$s} %5$s
                not a metric
                b_total %6$s
                process_cpu_seconds_total %7$s
                """
                        .formatted(
                                labels,
                                short1,
                                short1 + medium,
                                short1 + medium + longer,
                                sum,
                                1000 * cpu,
                                cpu));
    }

    @Test
    void labelsAreReadAsTheyWereMeant() {
        Histogram times = page(1, 1, 2, 3, 0.5).histograms().get(TIME);
        assertThat(times.count()).isEqualTo(6);
        assertThat(times.meanSeconds()).isEqualTo(0.5 / 6);
    }

    @Test
    void intervalIsTheDifferenceOfTwoLooks() {
        MetricsPage interval = page(3, 10, 30, 0, 0.5).since(page(1, 10, 10, 0, 0.1));
        Histogram times = interval.histograms().get(TIME);
        assertThat(times.count()).isEqualTo(20);
        assertThat(times.meanSeconds()).isEqualTo(0.02, within(1e-9));
        // All between 1 and 10 ms: half of them up to the middle.
        assertThat(times.quantileSeconds(0.5)).isEqualTo(0.0055, within(1e-9));
        assertThat(interval.values().get(BYTES)).isEqualTo(2000);
    }

    @Test
    void processThatStartedAnewCountsFromItsStart() {
        // Each bucket is larger than before, so only the process's own time tells.
        MetricsPage interval = page(2, 20, 20, 0, 0.3).since(page(9, 10, 10, 0, 0.1));
        assertThat(interval.histograms().get(TIME).count()).isEqualTo(40);
        assertThat(interval.values().get(BYTES)).isEqualTo(2000);
    }

    @Test
    void seriesThatBeganAnewCountsFromItsBeginning() {
        MetricsPage interval = page(5, 3, 4, 0, 0.1).since(page(4, 10, 0, 0, 0.2));
        assertThat(interval.histograms().get(TIME).count()).isEqualTo(7);
        assertThat(interval.histograms().get(TIME).sumSeconds()).isEqualTo(0.1);
    }

    @Test
    void quantileBeyondTheLastBoundIsThatBound() {
        assertThat(page(1, 0, 0, 5, 9).histograms().get(TIME).quantileSeconds(0.99))
                .isEqualTo(0.01);
        assertThat(Histogram.EMPTY.quantileSeconds(0.99)).isZero();
        assertThat(Histogram.EMPTY.meanSeconds()).isZero();
    }
}
