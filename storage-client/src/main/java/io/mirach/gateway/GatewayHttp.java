package io.mirach.gateway;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mirach.client.transport.NodeAddress;
import io.mirach.metrics.Metrics;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.WebPageGuard;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Serves {@code /metrics} and {@code /healthz} of a gateway. Thread-safe. */
final class GatewayHttp implements AutoCloseable {
    private static final int THREADS = 2;

    private final HttpServer server;
    private final ExecutorService threads;

    private GatewayHttp(HttpServer server, ExecutorService threads) {
        this.server = server;
        this.threads = threads;
    }

    /**
     * @param metrics the page for an Accept header, which may be null
     * @param ownMachineOnly whether others get no metrics now. They name volumes, and no token can
     *     guard them: it would be shown to a hypervisor, which may have been taken over.
     */
    static GatewayHttp start(
            NodeAddress address,
            Function<String, Metrics.Page> metrics,
            BooleanSupplier ownMachineOnly) {
        HttpServer server;
        WebPageGuard guard;
        try {
            InetSocketAddress resolved = address.resolve();
            guard = new WebPageGuard(resolved);
            server = HttpServer.create(resolved, 0);
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "http-address: cannot listen on " + address + ": " + e.getMessage(),
                            e)
                    .withRemedy("end what listens there, or name another address");
        }
        ExecutorService threads =
                Executors.newFixedThreadPool(
                        THREADS,
                        task -> {
                            Thread thread = new Thread(task, "mirach-gateway-http");
                            thread.setDaemon(true);
                            return thread;
                        });
        server.setExecutor(threads);
        server.createContext(
                "/metrics",
                exchange -> {
                    if (ownMachineOnly.getAsBoolean()
                            && !exchange.getRemoteAddress().getAddress().isLoopbackAddress()) {
                        exchange.sendResponseHeaders(403, -1);
                        exchange.close();
                    } else {
                        answer(
                                guard,
                                exchange,
                                "/metrics",
                                metrics.apply(exchange.getRequestHeaders().getFirst("Accept")));
                    }
                });
        Metrics.Page healthy =
                new Metrics.Page("text/plain", "OK\n".getBytes(StandardCharsets.UTF_8));
        server.createContext("/healthz", exchange -> answer(guard, exchange, "/healthz", healthy));
        server.start();
        return new GatewayHttp(server, threads);
    }

    private static void answer(
            WebPageGuard guard, HttpExchange exchange, String path, Metrics.Page page)
            throws IOException {
        try (exchange) {
            boolean head = exchange.getRequestMethod().equals("HEAD");
            if (guard.refusal(
                            exchange.getRequestMethod(),
                            name ->
                                    Optional.ofNullable(
                                            exchange.getRequestHeaders().getFirst(name)))
                    .isPresent()) {
                exchange.sendResponseHeaders(403, -1);
            } else if (!exchange.getRequestURI().getPath().equals(path)) {
                exchange.sendResponseHeaders(404, -1);
            } else if (!head && !exchange.getRequestMethod().equals("GET")) {
                exchange.sendResponseHeaders(405, -1);
            } else {
                exchange.getResponseHeaders().set("Content-Type", page.contentType());
                exchange.sendResponseHeaders(200, head ? -1 : page.text().length);
                if (!head) {
                    exchange.getResponseBody().write(page.text());
                }
            }
        }
    }

    int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
