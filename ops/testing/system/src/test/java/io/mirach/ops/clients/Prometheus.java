package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.protocol.Json;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A real Prometheus on loopback. */
final class Prometheus implements AutoCloseable {
    private final HttpClient http = HttpClient.newHttpClient();
    private final String address = "127.0.0.1:" + LoopbackPorts.findFree(1);
    private final Command.Running process;

    Prometheus(Path folder, Path rules, List<String> nodes, String gateway) throws IOException {
        String config =
                """
                global: {scrape_interval: 2s}
                rule_files: ['%s']
                scrape_configs:
                  - {job_name: mirach, static_configs: [{targets: ['%s']}]}
                  - {job_name: mirach-gateway, static_configs: [{targets: ['%s']}]}
                """
                        .formatted(rules, String.join("', '", nodes), gateway);
        process =
                Command.of(
                                "prometheus",
                                "--config.file="
                                        + Files.writeString(
                                                folder.resolve("prometheus.yml"), config),
                                "--storage.tsdb.path=" + folder.resolve("series"),
                                "--web.listen-address=" + address)
                        .start();
    }

    String page(String host, String path) throws IOException, InterruptedException {
        HttpResponse<String> answer =
                http.send(
                        HttpRequest.newBuilder(URI.create("http://" + host + path)).build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isEqualTo(200);
        return answer.body();
    }

    private JsonNode data(String call) throws IOException, InterruptedException {
        return Json.mapper().readTree(page(address, "/api/v1/" + call)).get("data");
    }

    /** The expressions of the rules that it has loaded. */
    List<String> rules() throws IOException, InterruptedException {
        return data("rules").findValuesAsText("query");
    }

    /** The labels of each series that has a number now. */
    List<JsonNode> query(String expression) throws IOException, InterruptedException {
        List<JsonNode> found = new ArrayList<>();
        for (JsonNode series :
                data("query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8))
                        .get("result")) {
            if (!series.at("/value/1").asText().equals("NaN")) {
                found.add(series.get("metric"));
            }
        }
        return found;
    }

    @Override
    public void close() {
        process.close();
        process.process().onExit().join();
    }
}
