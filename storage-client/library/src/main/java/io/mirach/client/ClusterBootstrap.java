package io.mirach.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.URL;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;

/**
 * Learns from {@code GET /v1/cluster} which cluster this is and where its nodes serve the native
 * protocol. Only these fields are read, so that the admin API may grow. Blocks: a plain
 * HttpURLConnection on the map thread, since a client with threads of its own would be much for one
 * request at start.
 */
final class ClusterBootstrap {
    private static final int CONNECT_TIMEOUT_MS = 2000;
    private static final int READ_TIMEOUT_MS = 5000;
    private static final int MAX_ANSWER_BYTES = 16 << 20;

    /** What a node said. */
    record Found(UUID clusterId, List<String> nativeAddresses) {}

    private static final class NotAdmitted extends IOException {
        NotAdmitted(String message) {
            super(message);
        }
    }

    private ClusterBootstrap() {}

    /**
     * Asks the endpoints in turn. Fails with NOT_INITIALISED if one answered and none belongs to a
     * cluster, with UNAUTHENTICATED if all refuse the credentials, else with UNREACHABLE that says
     * what each did.
     */
    static Found ask(List<String> endpoints, Credentials credentials) {
        List<String> failures = new ArrayList<>();
        boolean uninitialised = false;
        int refusals = 0;
        for (String endpoint : endpoints) {
            try {
                JsonNode cluster = get(endpoint, credentials);
                if (!cluster.path("clusterId").isTextual()) {
                    uninitialised = true;
                    failures.add(endpoint + ": not initialised");
                    continue;
                }
                return new Found(
                        UUID.fromString(cluster.path("clusterId").textValue()),
                        nativeAddresses(endpoint, cluster));
            } catch (NotAdmitted e) {
                refusals++;
                failures.add(endpoint + ": " + e.getMessage());
            } catch (SSLException e) {
                failures.add(endpoint + ": " + Credentials.reason(e));
            } catch (IOException | IllegalArgumentException e) {
                failures.add(endpoint + ": " + e.getMessage());
            }
        }
        String detail = String.join("; ", failures);
        if (refusals == endpoints.size()) {
            throw new MirachException(ErrorCode.UNAUTHENTICATED, detail).withRemedy("mirach login");
        }
        if (uninitialised) {
            throw new MirachException(ErrorCode.NOT_INITIALISED, detail)
                    .withRemedy(
                            "form the cluster first; 'mirach status' on its first node says what is missing");
        }
        throw new MirachException(ErrorCode.UNREACHABLE, "no endpoint answers: " + detail)
                .withRemedy("check the endpoints, and that the nodes run");
    }

    private static List<String> nativeAddresses(String endpoint, JsonNode cluster) {
        List<String> addresses = new ArrayList<>();
        Set<JsonNode> members = new HashSet<>();
        cluster.path("metaNodes").forEach(members::add);
        for (JsonNode node : cluster.path("nodes")) {
            if (node.path("nativeAddress").isTextual()) {
                // First those that have the whole map.
                addresses.add(
                        members.contains(node.path("name")) ? 0 : addresses.size(),
                        node.path("nativeAddress").textValue());
            }
        }
        if (addresses.isEmpty()) {
            throw new IllegalArgumentException(endpoint + " names no node");
        }
        return List.copyOf(addresses);
    }

    /** Java leaves a socket open for each name that nobody knows, until it collects garbage. */
    private static void requireKnown(String host) throws IOException {
        try {
            InetAddress.getByName(host);
        } catch (UnknownHostException unknown) {
            throw new IOException("no name server knows " + host, unknown);
        }
    }

    private static JsonNode get(String endpoint, Credentials credentials) throws IOException {
        URL url = credentials.uri(HttpEndpoint.parse(endpoint), "/v1/cluster").toURL();
        requireKnown(url.getHost());
        HttpURLConnection http = (HttpURLConnection) url.openConnection();
        try {
            if (http instanceof HttpsURLConnection https) {
                https.setSSLSocketFactory(credentials.sslContext().getSocketFactory());
                // The credentials recognise a node by its key or its role, under any name.
                https.setHostnameVerifier((host, session) -> true);
            }
            credentials.headers().forEach(http::setRequestProperty);
            http.setConnectTimeout(CONNECT_TIMEOUT_MS);
            http.setReadTimeout(READ_TIMEOUT_MS);
            http.setRequestProperty("Accept", "application/json");
            int status = http.getResponseCode();
            if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
                throw new NotAdmitted(
                        credentials.token().isPresent()
                                ? "does not know this token"
                                : "is closed to this machine; see 'mirach gateway add'");
            }
            if (status != HttpURLConnection.HTTP_OK) {
                throw new IOException("HTTP status " + status);
            }
            try (InputStream in = http.getInputStream()) {
                byte[] answer = in.readNBytes(MAX_ANSWER_BYTES);
                return Json.mapper().readTree(answer);
            }
        } catch (JsonProcessingException e) {
            throw new IOException("not a cluster's description: " + e.getOriginalMessage(), e);
        } finally {
            http.disconnect();
        }
    }
}
