package io.mirach.server.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.server.InProcessCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Calls the API at one node after the other. */
record ApiCalls(InProcessCluster cluster) {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final AtomicInteger CALLS = new AtomicInteger();

    /**
     * @param line method, path below {@code /v1/}, and a body with apostrophes for quotes
     */
    CompletableFuture<HttpResponse<String>> send(String line, String... headers) {
        String[] words = (line + " ").split(" ", 3);
        String node = cluster.httpAddresses().get(CALLS.incrementAndGet() % 3);
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://" + node + "/v1/" + words[1]))
                        .method(
                                words[0],
                                HttpRequest.BodyPublishers.ofString(
                                        words[2].strip().replace('\'', '"')));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** As the manual advises, it repeats a request after 503. */
    HttpResponse<String> call(int status, String line, String... headers) {
        HttpResponse<String> answer =
                await().atMost(Duration.ofSeconds(60))
                        .pollDelay(Duration.ZERO)
                        .until(
                                () -> send(line, headers).join(),
                                given -> given.statusCode() != 503);
        assertThat(answer.statusCode()).as("%s: %s", line, answer.body()).isEqualTo(status);
        return answer;
    }
}
