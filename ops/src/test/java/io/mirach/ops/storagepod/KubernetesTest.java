package io.mirach.ops.storagepod;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Against canned answers. ops/testing/helm/check has the real API server. */
class KubernetesTest {
    @TempDir Path account;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    200 {"spec": {"replicas": 3}} | 200 {} | 3
                    200 {"spec": {"replicas": 3}} | 403 {} | 3
                    200 {"spec": {"replicas": 0}} | 200 {} | 0
                    200 {"spec": {"replicas": 3}} | 200 {"metadata": {"deletionTimestamp": "x"}} | 0
                    200 {"metadata": {"deletionTimestamp": "x"}} | 200 {} | 0
                    404 {} | 200 {} | 0
                    401 {} | 401 {} |
                    403 {} | 403 {} |
                    500 {} | 200 {} |
                    200 {} | 200 {} |
                    200 <p> | 200 {} |
                    """)
    void onlyAnAnswerTellsOfAnUninstallation(String set, String namespace, Integer replicas)
            throws IOException {
        for (String file : List.of("namespace", "token", "ca.crt")) {
            Files.writeString(account.resolve(file), "x");
        }
        HttpServer api =
                HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        answer(api, "/apis/apps/v1/namespaces/x/statefulsets/set", set);
        answer(api, "/api/v1/namespaces/x", namespace);
        api.start();
        try {
            Kubernetes kubernetes =
                    new Kubernetes("http://127.0.0.1:" + api.getAddress().getPort(), account);
            assertThat(kubernetes.replicas("set"))
                    .isEqualTo(replicas == null ? OptionalInt.empty() : OptionalInt.of(replicas));
            Files.delete(account.resolve("token"));
            assertThat(kubernetes.replicas("set")).isEmpty();
        } finally {
            api.stop(0);
        }
    }

    private static void answer(HttpServer api, String path, String statusAndBody) {
        api.createContext(
                path,
                exchange -> {
                    byte[] body = statusAndBody.substring(4).getBytes(StandardCharsets.UTF_8);
                    exchange.sendResponseHeaders(
                            Integer.parseInt(statusAndBody.substring(0, 3)), body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
    }
}
