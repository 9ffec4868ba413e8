package io.mirach.admin;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.NodeNames;
import io.mirach.tls.Credentials;
import io.mirach.tls.Handshakes;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The HTTP addresses of nodes, and the credentials that are shown there. Thread-safe. */
final class NodePorts implements Doors {
    private final List<HttpEndpoint> endpoints;
    private final Credentials credentials;
    private final HttpClient http;
    // Guarded by this. A port that fails moves to the end.
    private final List<Port> order = new ArrayList<>();
    private final Handshakes handshakes = new Handshakes(AdminClient.CONNECT_TIMEOUT);

    NodePorts(List<HttpEndpoint> endpoints, Credentials credentials) {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("no endpoint");
        }
        this.endpoints = List.copyOf(endpoints);
        endpoints.forEach(endpoint -> order.add(new Port(endpoint)));
        if (credentials.usesTls()) {
            // The name server may fail together with the first node.
            endpoints.forEach(endpoint -> NodeNames.SHARED.lookUpAhead(endpoint.host()));
        }
        this.credentials = credentials;
        this.http = credentials.newHttpClient().connectTimeout(AdminClient.CONNECT_TIMEOUT).build();
    }

    List<HttpEndpoint> endpoints() {
        return endpoints;
    }

    Credentials credentials() {
        return credentials;
    }

    @Override
    public synchronized List<Door> all() {
        return List.copyOf(order);
    }

    synchronized List<HttpEndpoint> endpointsByPreference() {
        return order.stream().map(port -> port.endpoint).toList();
    }

    private synchronized void tryLast(Port port) {
        order.remove(port);
        order.add(port);
    }

    @Override
    public NodePorts ports() {
        return this;
    }

    @Override
    public String remedy() {
        return "check that the nodes run and that --endpoint or MIRACH_ENDPOINT names their HTTP addresses";
    }

    private final class Port implements Door {
        private final HttpEndpoint endpoint;
        private volatile boolean answered;

        Port(HttpEndpoint endpoint) {
            this.endpoint = endpoint;
        }

        @Override
        public Answer send(AdminCall call, Optional<Long> ifMatch, byte[] body, Duration timeout)
                throws IOException {
            HttpRequest.Builder request =
                    credentials
                            .request(endpoint, call.path())
                            .timeout(timeout)
                            .header("Accept", "application/json");
            ifMatch.ifPresent(id -> request.header(IF_MATCH, "\"" + id + "\""));
            if (body.length > 0) {
                request.header("Content-Type", "application/json")
                        .method(call.method(), HttpRequest.BodyPublishers.ofByteArray(body));
            } else {
                request.method(call.method(), HttpRequest.BodyPublishers.noBody());
            }
            try (Handshakes.Turn turn = handshakes.await(request.build())) {
                HttpResponse<String> response =
                        http.send(
                                turn.request(),
                                HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
                Answer answer =
                        new Answer(
                                response.statusCode(),
                                response.headers().firstValue("Link"),
                                response.body());
                ProxyFailure.check(answer);
                answered = true;
                return answer;
            } catch (IOException e) {
                answered = false;
                tryLast(this);
                throw e;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new MirachException(
                        ErrorCode.UNKNOWN_OUTCOME, "interrupted while waiting", e);
            }
        }

        @Override
        public boolean hasAnswered() {
            return answered;
        }

        @Override
        public String toString() {
            return endpoint.toString();
        }
    }
}
