package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.protocol.Json;
import io.mirach.protocol.Opcode;
import io.mirach.raft.LoopbackPorts;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The alerts and dashboards that ship, against promtool and a real Prometheus. */
abstract class MonitoringCases {
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final Path CONF = TestCluster.projectDir().resolve("ops/conf");
    private static final Path RULES = CONF.resolve("prometheus/alerts.yml");
    private static final Pattern VARIABLE = Pattern.compile("label_values\\((.+), (\\w+)\\)");
    // Released, and so they keep names that promtool dislikes.
    private static final Set<String> EXEMPT = Set.of("mirach_dir_sync_milliseconds");

    @TempDir Path work;

    @Test
    void eachAlertOfTheManualFiresForItsProblemAndNotBefore() throws IOException {
        RealClient.require("promtool");
        Path cases = Path.of("src/test/resources/alerts-test.yml").toAbsolutePath();

        Command.of("promtool", "check", "rules", RULES.toString()).run(SOON);
        Command.of("promtool", "test", "rules", cases.toString()).run(SOON);

        assertThat(alertsIn(RULES))
                .isNotEmpty()
                .isEqualTo(alertsIn(cases))
                .isEqualTo(alertsIn(TestCluster.projectDir().resolve("docs/internals/metrics.md")));
    }

    private static Set<String> alertsIn(Path file) throws IOException {
        return Pattern.compile("Mirach[A-Z]\\w+")
                .matcher(Files.readString(file))
                .results()
                .map(found -> found.group())
                .collect(Collectors.toSet());
    }

    @Test
    @SuppressWarnings("try") // The load only has to run.
    void noQueryIsEmptyOnAClusterUnderLoad() throws Exception {
        RealClient.require("prometheus", "promtool", "fio");
        String gatewayAddress = "127.0.0.1:" + LoopbackPorts.findFree(1);
        TestCluster cluster = SharedCluster.get();
        List<String> nodes = cluster.processes().endpoints();
        try (Gateway gateway = cluster.startGateway("host", "http-address: " + gatewayAddress);
                Prometheus prometheus = new Prometheus(work, RULES, nodes, gatewayAddress);
                Command.Running load = load(cluster, gateway)) {
            causeProblems(cluster.admin());
            TestCluster.awaitByCommand()
                    .atMost(SOON)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(() -> everyQueryHasAnAnswer(prometheus));
            for (String node : nodes) {
                lint(prometheus.page(node, "/metrics"));
            }
            lint(prometheus.page(gatewayAddress, "/metrics"));
        } finally {
            setMaintenance(cluster.admin(), 0);
        }
    }

    private static Command.Running load(TestCluster cluster, Gateway gateway) {
        cluster.mirach("volume", "create", "db", "--size", "256MiB");
        cluster.mirach("attach", "db", "--gateway", "host");
        return Command.of(
                        "fio",
                        "--name=load",
                        "--thread",
                        "--ioengine=nbd",
                        "--uri=" + gateway.uriText("db"),
                        "--rw=randrw",
                        "--rate_iops=25",
                        "--time_based",
                        "--runtime=300")
                .start();
    }

    /** Problems and refusals have no series until they occur. */
    private static void causeProblems(AdminClient admin) {
        try (EventLoops loops = EventLoops.start("refused", 1);
                NodeConnections connections =
                        new NodeConnections(
                                loops, TransportConfig.DEFAULT, "refused", Optional::empty)) {
            for (NodeSummary node : admin.nodes()) {
                assertThat(
                                connections.request(
                                        node.nativeAddress(),
                                        Opcode.WRITE,
                                        Unpooled.EMPTY_BUFFER,
                                        SOON))
                        .failsWithin(SOON);
            }
        }
        setMaintenance(admin, 600_000);
    }

    private static void setMaintenance(AdminClient admin, long timeMs) {
        admin.setDuty("node-3", new NodeDutyRequest(Optional.empty(), OptionalLong.of(timeMs)));
    }

    private static void everyQueryHasAnAnswer(Prometheus prometheus) throws Exception {
        List<JsonNode> busiest =
                prometheus.query(
                        "topk(1, rate(mirach_volume_bytes_total{operation='write'}[1m]) > 0)");
        assertThat(busiest).as("nodes under load").isNotEmpty();
        Map<String, String> choices =
                Map.of(
                        "job",
                        "mirach",
                        "gateways",
                        "mirach-gateway",
                        "volume",
                        "db",
                        "instance",
                        busiest.get(0).get("instance").asText());
        // An alert is empty while all is well. What it compares with its threshold is not.
        List<String> queries = new ArrayList<>(prometheus.rules());
        assertThat(queries).hasSameSizeAs(alertsIn(RULES));
        queries.replaceAll(rule -> rule.replaceFirst(" (<|>|==) [\\d. *]+$", ""));
        // Nor does every kind of problem occur here. BackupHealthTest has the codes that alerts
        // name.
        queries.replaceAll(
                rule -> rule.replaceFirst("(?<=mirach_health_problems)\\{code=[^},]*}", ""));
        try (Stream<Path> dashboards = Files.list(CONF.resolve("grafana"))) {
            for (Path dashboard : dashboards.toList()) {
                queries.addAll(
                        queriesOf(Json.mapper().readTree(dashboard.toFile()), choices, prometheus));
            }
        }
        for (String query : queries) {
            assertThat(prometheus.query(query)).as(query).isNotEmpty();
        }
    }

    /** With the variables that the dashboard declares, each of which must offer the choice. */
    private static List<String> queriesOf(
            JsonNode dashboard, Map<String, String> choices, Prometheus prometheus)
            throws Exception {
        Function<String, String> filled = query -> query.replace("$__rate_interval", "1m");
        for (JsonNode variable : dashboard.at("/templating/list")) {
            Matcher source = VARIABLE.matcher(variable.get("query").asText());
            if (source.matches()) {
                String name = variable.get("name").asText();
                assertThat(prometheus.query(filled.apply(source.group(1))))
                        .extracting(labels -> labels.path(source.group(2)).asText())
                        .contains(choices.get(name));
                filled = filled.andThen(query -> query.replace("$" + name, choices.get(name)));
            }
        }
        List<String> queries = dashboard.findValuesAsText("expr");
        assertThat(queries).hasSizeGreaterThanOrEqualTo(dashboard.get("panels").size());
        return queries.stream().map(filled).toList();
    }

    private void lint(String metrics) throws IOException {
        Path page = Files.writeString(work.resolve("metrics"), metrics);
        Command.Result result =
                Command.of("sh", "-c", "promtool check metrics <\"$0\"", page.toString())
                        .start()
                        .end(SOON);
        assertThat(result.output().lines())
                .allMatch(finding -> EXEMPT.contains(finding.split(" ", 2)[0]));
    }
}
