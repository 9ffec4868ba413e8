package io.mirach.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.Routes;
import io.mirach.server.InProcessCluster;
import io.mirach.server.admin.openapi.DescribedApi;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each example request works as it stands, and as the API's description says. */
class HttpApiPageIT {
    private static final Path REQUESTS = Path.of("src/test/resources/api/requests.txt");
    private static final Path BACKUPS = Path.of("src/test/resources/api/backup-requests.txt");
    private static final Pattern EXAMPLE =
            Pattern.compile(
                    "(?m)^(GET|POST|DELETE) (/\\S*)(?: (\\{.*}))?(?: (\\d{3}))?(?: until (.+))?$");
    // Nothing listens there.
    private static final String NO_NODE = "127.0.0.1:1";
    private static final Duration SOON = Duration.ofSeconds(60);

    private final HttpClient client = HttpClient.newHttpClient();

    @Test
    void everyExampleIsAnsweredAsDescribed(@TempDir Path folder) throws Exception {
        List<String> wrong = new ArrayList<>();
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            var described =
                    new DescribedApi(
                            send(cluster.httpAddresses().get(0), "GET", Routes.OPENAPI, "").body());
            Matcher example = EXAMPLE.matcher(Files.readString(REQUESTS));
            int count = 0;
            while (example.find()) {
                count++;
                String body = Objects.requireNonNullElse(example.group(3), "");
                HttpResponse<String> answer =
                        send(
                                cluster.httpAddresses().get(count % 3),
                                example.group(1),
                                example.group(2),
                                body);
                wrong.addAll(described.faultsOf(body, answer));
                boolean asSaid =
                        example.group(4) == null
                                ? answer.statusCode() / 100 == 2
                                : answer.statusCode() == Integer.parseInt(example.group(4));
                if (!asSaid) {
                    wrong.add(example.group() + "\n -> " + answer.statusCode() + answer.body());
                }
            }
            assertThat(wrong).isEmpty();
            assertThat(count).isGreaterThan(50);
            try (BackupExamples backups = new BackupExamples(cluster, folder, Credentials.NONE)) {
                follow(backups, cluster.httpAddresses().get(0), described);
            }
        }
    }

    private void follow(BackupExamples session, String node, DescribedApi described)
            throws IOException {
        List<MatchResult> examples = EXAMPLE.matcher(Files.readString(BACKUPS)).results().toList();
        assertThat(examples).hasSizeGreaterThan(30);
        for (MatchResult example : examples) {
            String path = session.filled(example.group(2));
            String body = session.filled(Objects.requireNonNullElse(example.group(3), ""));
            String awaited = Objects.requireNonNullElse(example.group(5), "");
            HttpResponse<String> answer =
                    Awaitility.await(example.group())
                            .atMost(SOON)
                            .pollDelay(Duration.ZERO)
                            .until(
                                    () -> send(node, example.group(1), path, body),
                                    seen -> seen.body().contains(awaited));
            assertThat(answer.statusCode())
                    .as("%s: %s", example.group(), answer.body())
                    .isIn(200, 204);
            assertThat(described.faultsOf(body, answer)).isEmpty();
            session.heard(answer);
        }
    }

    /** As the manual advises, once more after 429 and 503, but for a node that is not there. */
    private HttpResponse<String> send(String node, String method, String path, String body) {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + node + path))
                        .method(
                                method,
                                HttpRequest.BodyPublishers.ofString(
                                        body.replace("10.0.0.4:7480", NO_NODE)))
                        .build();
        return Awaitility.await()
                .atMost(SOON)
                .until(
                        () -> client.send(request, HttpResponse.BodyHandlers.ofString()),
                        answer ->
                                answer.statusCode() != 429
                                        && (answer.statusCode() != 503
                                                || answer.body().contains(NO_NODE)));
    }
}
