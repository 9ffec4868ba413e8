package io.mirach.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.codahale.metrics.Timer;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

class MetricsTest {
    private final Metrics metrics = Metrics.ofThisProcess();

    private String text(String accept) {
        return new String(metrics.page(accept).text(), StandardCharsets.UTF_8);
    }

    private List<String> lines(String containing) {
        return Arrays.stream(text(null).split("\n"))
                .filter(line -> line.contains(containing))
                .toList();
    }

    @Test
    void familyStandsTogetherUnderItsTypeWithLabelsInOrder() {
        metrics.counter("m_total", "Many.", "z", "1", "a", "x\"y\\z\n").inc(2);
        metrics.counter("m_total_other", "Others.").inc();
        metrics.counter("m_total", "Many.", "z", "0", "a", "").inc();
        assertThat(lines("m_total"))
                .containsExactly(
                        "# HELP m_total Many.",
                        "# TYPE m_total counter",
                        "m_total{a=\"\",z=\"0\"} 1.0",
                        "m_total{a=\"x\\\"y\\\\z\\n\",z=\"1\"} 2.0",
                        "# HELP m_total_other Others.",
                        "# TYPE m_total_other counter",
                        "m_total_other 1.0");
    }

    @Test
    void openMetricsNamesCountersWithoutTheirEnding() {
        metrics.counter("m_total", "Many.").inc();
        assertThat(text("application/openmetrics-text;version=1.0.0;q=0.6,text/plain;q=0.3"))
                .contains("# TYPE m counter\nm_total 1.0\n")
                .endsWith("# EOF\n");
        assertThat(text("text/plain")).contains("# TYPE m_total counter").doesNotContain("EOF");
    }

    @Test
    void timerIsAHistogramOfAllDurations() {
        Timer timer = metrics.timer("t_seconds", "Time.", "op", "READ");
        timer.update(250, TimeUnit.MICROSECONDS);
        timer.update(251, TimeUnit.MICROSECONDS);
        timer.update(20, TimeUnit.MILLISECONDS);
        timer.update(11, TimeUnit.SECONDS);
        assertThat(lines("t_seconds"))
                .startsWith("# HELP t_seconds Time.", "# TYPE t_seconds histogram")
                .contains(
                        "t_seconds_bucket{op=\"READ\",le=\"2.5E-4\"} 1",
                        "t_seconds_bucket{op=\"READ\",le=\"5.0E-4\"} 2",
                        "t_seconds_bucket{op=\"READ\",le=\"0.01\"} 2",
                        "t_seconds_bucket{op=\"READ\",le=\"0.025\"} 3",
                        "t_seconds_bucket{op=\"READ\",le=\"10.0\"} 3",
                        "t_seconds_bucket{op=\"READ\",le=\"+Inf\"} 4",
                        "t_seconds_count{op=\"READ\"} 4",
                        "t_seconds_sum{op=\"READ\"} 11.020501");
        assertThat(text("application/openmetrics-text"))
                .contains("le=\"0.00025\"", "le=\"0.0005\"", "le=\"10.0\"");
    }

    @Test
    void percentilesAreRightWithinAFifth() {
        Timer timer = metrics.timer("t_seconds", "Time.");
        for (int i = 1; i <= 10_000; i++) {
            timer.update(i, TimeUnit.MICROSECONDS);
        }
        assertThat(timer.getSnapshot().getMedian() / 1e3).isBetween(5_000.0, 6_000.0);
        assertThat(timer.getSnapshot().get99thPercentile() / 1e3).isBetween(9_900.0, 11_880.0);
    }

    @Test
    void whatIsGoneIsNotShown() {
        ChangingGauges gauges = metrics.changingGauges();
        List<String> groups = new java.util.ArrayList<>(List.of("pg1", "pg2"));
        metrics.changing(
                () -> {
                    ChangingGauges.Look look = gauges.look();
                    groups.forEach(group -> look.add("g", "A group.", 3, "group", group));
                    look.show();
                });
        assertThat(lines("g{")).containsExactly("g{group=\"pg1\"} 3.0", "g{group=\"pg2\"} 3.0");
        groups.remove("pg1");
        groups.add("pg3");
        assertThat(lines("g{")).containsExactly("g{group=\"pg2\"} 3.0", "g{group=\"pg3\"} 3.0");
    }

    @Test
    void beansShowTheSame() throws Exception {
        metrics.counter("bean_total", "One.", "code", "a,b=*").inc(7);
        try (Metrics.Beans shown = metrics.showByJmx()) {
            ObjectName name =
                    new ObjectName(
                            "io.mirach:type=counters,name="
                                    + ObjectName.quote("bean_total{code=\"a,b=*\"}"));
            assertThat(ManagementFactory.getPlatformMBeanServer().getAttribute(name, "Count"))
                    .isEqualTo(7L);
        }
    }
}
