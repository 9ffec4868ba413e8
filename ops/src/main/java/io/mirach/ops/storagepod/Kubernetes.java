package io.mirach.ops.storagepod;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.config.ConfigText;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Pem;
import io.mirach.tls.TrustStore;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;

/** Kubernetes' API in this pod's namespace, called as its service account. Blocks. */
final class Kubernetes {
    private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final String server;
    private final Path account;
    private final String namespace;
    private final HttpClient http;

    Kubernetes(Map<String, String> environment) {
        this(server(environment), ACCOUNT);
    }

    Kubernetes(String server, Path account) {
        this.server = server;
        this.account = account;
        namespace = read(account, "namespace");
        // With HTTP/2, a connection to a dead API server would outlive its requests' timeouts.
        http =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .sslContext(trusting(read(account, "ca.crt")))
                        .build();
    }

    private static String server(Map<String, String> environment) {
        String host = environment.get("KUBERNETES_SERVICE_HOST");
        if (host == null) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, "this command runs only in a pod")
                    .withRemedy("install the Helm chart; see docs/kubernetes-storage.md");
        }
        return "https://"
                + (host.contains(":") ? "[" + host + "]" : host)
                + ":"
                + environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    }

    private static String read(Path account, String file) {
        return ConfigText.read(account.resolve(file)).strip();
    }

    private static SSLContext trusting(String pem) {
        return TrustStore.context(TrustStore.of(Pem.certificates(pem)));
    }

    Entries secret(String name) {
        return new Stored(
                "secrets/" + name,
                text -> Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)),
                text -> new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8));
    }

    Entries configMap(String name) {
        return new Stored("configmaps/" + name, text -> text, text -> text);
    }

    /**
     * How many pods a StatefulSet is to have: 0 once it is uninstalled, empty if unknown. A refusal
     * tells nothing, since the token of a terminating pod expires.
     */
    OptionalInt replicas(String statefulSet) {
        try {
            Optional<JsonNode> set =
                    find("apis/apps", "statefulsets/" + statefulSet, HttpRequest.newBuilder());
            if (set.isEmpty() || isDeleted(set.get()) || isNamespaceDeleted()) {
                return OptionalInt.of(0);
            }
            JsonNode replicas = set.get().at("/spec/replicas");
            return replicas.isInt() ? OptionalInt.of(replicas.asInt()) : OptionalInt.empty();
        } catch (MirachException unknown) {
            return OptionalInt.empty();
        }
    }

    /** Kubernetes deletes the other objects of a namespace only after its pods have ended. */
    private boolean isNamespaceDeleted() {
        try {
            return isDeleted(call("api", "", HttpRequest.newBuilder()));
        } catch (MirachException unknown) {
            return false;
        }
    }

    private static boolean isDeleted(JsonNode object) {
        return object.path("metadata").hasNonNull("deletionTimestamp");
    }

    private JsonNode call(String group, String object, HttpRequest.Builder request) {
        return find(group, object, request)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.INVALID_CONFIG,
                                        "Kubernetes answers 404 for " + object));
    }

    /**
     * @param object its path in the namespace; empty for the namespace itself
     */
    private Optional<JsonNode> find(String group, String object, HttpRequest.Builder request) {
        String path = object.isEmpty() ? namespace : namespace + "/" + object;
        request.uri(URI.create(server + "/" + group + "/v1/namespaces/" + path))
                // The kubelet replaces the token before it expires.
                .header("Authorization", "Bearer " + read(account, "token"))
                .timeout(TIMEOUT);
        try {
            var response =
                    Scheduler.get(
                            http.sendAsync(
                                    request.build(), HttpResponse.BodyHandlers.ofByteArray()),
                            2 * TIMEOUT.toSeconds(),
                            TimeUnit.SECONDS);
            if (response.statusCode() == 200) {
                return Optional.of(Json.mapper().readTree(response.body()));
            }
            if (response.statusCode() == 404) {
                return Optional.empty();
            }
            // The body may quote the request, and so a secret.
            throw new MirachException(
                    switch (response.statusCode()) {
                        case 401, 403 -> ErrorCode.INVALID_CONFIG;
                        case 409 -> ErrorCode.CONFLICT;
                        default -> ErrorCode.UNREACHABLE;
                    },
                    "Kubernetes answers " + response.statusCode() + " for " + object);
        } catch (IOException quotesBody) {
            throw new MirachException(
                    ErrorCode.MALFORMED, "Kubernetes sends no JSON for " + object);
        } catch (ExecutionException | TimeoutException e) {
            throw new MirachException(
                    ErrorCode.UNREACHABLE, "Kubernetes does not answer at " + server + ": " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "interrupted", e);
        }
    }

    // Confined to one thread.
    private final class Stored implements Entries {
        private final String object;
        private final UnaryOperator<String> encode;
        private final UnaryOperator<String> decode;
        private JsonNode state;

        Stored(String object, UnaryOperator<String> encode, UnaryOperator<String> decode) {
            this.object = object;
            this.encode = encode;
            this.decode = decode;
            this.state = call("api", object, HttpRequest.newBuilder());
        }

        @Override
        public Map<String, String> all() {
            Map<String, String> all = new TreeMap<>();
            state.path("data")
                    .properties()
                    .forEach(
                            entry ->
                                    all.put(
                                            entry.getKey(),
                                            decode.apply(entry.getValue().asText())));
            return all;
        }

        @Override
        public void write(String key, Optional<String> value) {
            ObjectNode patch = Json.mapper().createObjectNode();
            patch.putObject("metadata")
                    .set("resourceVersion", state.at("/metadata/resourceVersion"));
            patch.putObject("data").put(key, value.map(encode).orElse(null));
            state =
                    call(
                            "api",
                            object,
                            HttpRequest.newBuilder()
                                    .header("Content-Type", "application/merge-patch+json")
                                    .header("User-Agent", "mirach")
                                    .method(
                                            "PATCH",
                                            HttpRequest.BodyPublishers.ofString(patch.toString())));
        }
    }
}
