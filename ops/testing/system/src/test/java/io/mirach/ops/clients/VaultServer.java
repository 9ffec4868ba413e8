package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.ops.chaos.cluster.LoopbackServer;
import io.mirach.protocol.Json;
import io.mirach.protocol.PlainHttp;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A real Vault in memory, on loopback, with a transit engine and the manual's policies. */
final class VaultServer implements AutoCloseable {
    final String rootToken = UUID.randomUUID().toString();

    // It takes the next port too.
    private final int port = LoopbackPorts.findFree(2);
    private final HttpClient http = PlainHttp.newClient().build();
    private final LoopbackServer server;

    VaultServer(Path folder) throws IOException {
        server =
                new LoopbackServer(
                        folder,
                        // Without an address, one of its libraries starts a D-Bus daemon.
                        Map.of(
                                "CHECKPOINT_DISABLE",
                                "1",
                                "DBUS_SESSION_BUS_ADDRESS",
                                "disabled:",
                                "VAULT_DEV_ROOT_TOKEN_ID",
                                rootToken),
                        "vault server -dev -dev-no-store-token -dev-listen-address=127.0.0.1:"
                                + port);
    }

    void start() throws IOException, InterruptedException {
        server.start(() -> post("sys/mounts/transit", Map.of("type", "transit")));
    }

    String address() {
        return "http://127.0.0.1:" + port;
    }

    /** A new one, with that policy of docs/keys.md and no other. */
    String token(String policy) throws IOException, InterruptedException {
        Matcher text =
                Pattern.compile("(?s)vault policy write " + policy + " - <<EOF\n(.*?)EOF")
                        .matcher(
                                Files.readString(TestCluster.projectDir().resolve("docs/keys.md")));
        assertThat(text.find()).isTrue();
        post("sys/policies/acl/" + policy, Map.of("policy", text.group(1)));
        return post(
                        "auth/token/create",
                        Map.of("policies", List.of(policy), "no_default_policy", true))
                .at("/auth/client_token")
                .asText();
    }

    Map<String, String> variables(String token) {
        return Map.of("VAULT_ADDR", address(), "VAULT_TOKEN", token);
    }

    JsonNode post(String path, Map<String, ?> body) throws IOException, InterruptedException {
        HttpResponse<String> answer =
                http.send(
                        HttpRequest.newBuilder(URI.create(address() + "/v1/" + path))
                                .timeout(Duration.ofMinutes(1))
                                .header("X-Vault-Token", rootToken)
                                .POST(
                                        HttpRequest.BodyPublishers.ofString(
                                                Json.mapper().writeValueAsString(body)))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() / 100 != 2) {
            throw new IOException(path + ": " + answer.statusCode() + " " + answer.body());
        }
        return Json.mapper().readTree(answer.body());
    }

    @Override
    public void close() {
        server.close();
    }
}
