package io.mirach.cli.load;

import io.mirach.admin.AdminClient;
import io.mirach.load.MetricsPage;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Asks several processes for their metrics at the same time. Blocks. */
final class MetricsClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Either a page, or why there is none. */
    record Answer(MetricsPage page, String failure) {}

    private final Credentials credentials;
    private final HttpClient http;

    MetricsClient(Credentials credentials) {
        this.credentials = credentials;
        this.http = credentials.newHttpClient().connectTimeout(AdminClient.CONNECT_TIMEOUT).build();
    }

    /**
     * @param addresses where they serve {@code /metrics}, by their names
     * @return an answer for each of them
     */
    Map<String, Answer> ask(Map<String, HttpEndpoint> addresses) throws InterruptedException {
        Map<String, CompletableFuture<HttpResponse<String>>> asked = new TreeMap<>();
        addresses.forEach(
                (name, address) ->
                        asked.put(
                                name,
                                http.sendAsync(
                                        credentials
                                                .request(address, "/metrics")
                                                .timeout(TIMEOUT)
                                                .build(),
                                        BodyHandlers.ofString(StandardCharsets.UTF_8))));
        Map<String, Answer> answers = new TreeMap<>();
        for (Map.Entry<String, CompletableFuture<HttpResponse<String>>> each : asked.entrySet()) {
            answers.put(each.getKey(), await(each.getValue()));
        }
        return answers;
    }

    private static Answer await(CompletableFuture<HttpResponse<String>> asked)
            throws InterruptedException {
        try {
            HttpResponse<String> answer = asked.get();
            return answer.statusCode() == 200
                    ? new Answer(MetricsPage.parse(answer.body()), "")
                    : failed("answers with HTTP status " + answer.statusCode());
        } catch (ExecutionException e) {
            return failed(reason(e.getCause()));
        }
    }

    private static Answer failed(String why) {
        return new Answer(new MetricsPage(Map.of(), Map.of()), why);
    }

    private static String reason(Throwable failure) {
        if (failure instanceof HttpTimeoutException) {
            return "does not answer in time";
        }
        return failure instanceof ConnectException
                ? "cannot be reached"
                : failure instanceof IOException && failure.getMessage() != null
                        ? "does not answer: " + failure.getMessage()
                        : "does not answer";
    }
}
