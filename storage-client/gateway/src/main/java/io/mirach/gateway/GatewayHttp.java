package io.mirach.gateway;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mirach.client.transport.NodeAddress;
import io.mirach.metrics.Metrics;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Shares;
import io.mirach.protocol.WebPageGuard;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** Serves {@code /metrics} and {@code /healthz} of a gateway. Thread-safe. */
final class GatewayHttp implements AutoCloseable {
    private static final Metrics.Page HEALTHY =
            new Metrics.Page("text/plain", "OK\n".getBytes(StandardCharsets.UTF_8));
    private static final int PAGES_BYTES = 32 << 20;
    // The JDK's server keeps a copy of what is written at once.
    private static final int PIECE_BYTES = 16 << 10;

    private final HttpServer server;
    private final WebPageGuard guard;
    private final Function<String, Metrics.Page> metrics;
    private final BiPredicate<InetSocketAddress, InetSocketAddress> readers;
    private final HttpThreads threads = new HttpThreads();
    private final Shares unsentBytes = new Shares("the memory for pages", PAGES_BYTES, 0);
    // One page is made at a time.
    private final Lock making = new ReentrantLock(true);

    private GatewayHttp(
            HttpServer server,
            WebPageGuard guard,
            Function<String, Metrics.Page> metrics,
            BiPredicate<InetSocketAddress, InetSocketAddress> readers) {
        this.server = server;
        this.guard = guard;
        this.metrics = metrics;
        this.readers = readers;
    }

    /**
     * @param metrics the page for an Accept header, which may be null
     * @param readers whether the remote end of a connection to the local one gets the metrics
     */
    static GatewayHttp start(
            NodeAddress address,
            Function<String, Metrics.Page> metrics,
            BiPredicate<InetSocketAddress, InetSocketAddress> readers) {
        HttpServer server;
        WebPageGuard guard;
        try {
            InetSocketAddress resolved = address.resolve();
            guard = new WebPageGuard(resolved);
            server = HttpServer.create(resolved, HttpThreads.MAX_REQUESTS);
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "http-address: cannot listen on " + address + ": " + e.getMessage(),
                            e)
                    .withRemedy("end what listens there, or name another address");
        }
        GatewayHttp http = new GatewayHttp(server, guard, metrics, readers);
        server.setExecutor(http.threads);
        server.createContext("/", http::answer);
        server.start();
        return http;
    }

    private void answer(HttpExchange exchange) throws IOException {
        String method = exchange.getRequestMethod();
        String path = exchange.getRequestURI().getPath();
        InetAddress caller = exchange.getRemoteAddress().getAddress();
        if (guard.refusal(
                                method,
                                name ->
                                        Optional.ofNullable(
                                                exchange.getRequestHeaders().getFirst(name)))
                        .isPresent()
                || (path.equals("/metrics")
                        && !readers.test(
                                exchange.getRemoteAddress(), exchange.getLocalAddress()))) {
            exchange.sendResponseHeaders(403, -1);
        } else if (!path.equals("/metrics") && !path.equals("/healthz")) {
            exchange.sendResponseHeaders(404, -1);
        } else if (!method.equals("GET") && !method.equals("HEAD")) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD, OPTIONS");
            exchange.sendResponseHeaders(method.equals("OPTIONS") ? 204 : 405, -1);
        } else if (path.equals("/healthz")) {
            send(exchange, HEALTHY);
        } else {
            sendMetrics(exchange, Shares.Party.at(caller.getHostAddress()));
        }
        exchange.close();
    }

    private void sendMetrics(HttpExchange exchange, Shares.Party caller) throws IOException {
        Metrics.Page page = page(exchange);
        // Two pages fit a share, however long they are.
        Optional<Shares.Held> held =
                unsentBytes.tryTake(caller, Math.min(page.text().length, PAGES_BYTES / 4));
        if (held.isEmpty()) {
            exchange.getResponseHeaders().set("Retry-After", "1");
            exchange.sendResponseHeaders(429, -1);
            return;
        }
        try {
            send(exchange, page);
        } finally {
            held.get().close();
        }
    }

    private Metrics.Page page(HttpExchange exchange) throws IOException {
        try {
            making.lockInterruptibly();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the request's time is over", e);
        }
        try {
            return metrics.apply(exchange.getRequestHeaders().getFirst("Accept"));
        } finally {
            making.unlock();
        }
    }

    private static void send(HttpExchange exchange, Metrics.Page page) throws IOException {
        byte[] text = page.text();
        exchange.getResponseHeaders().set("Content-Type", page.contentType());
        if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.sendResponseHeaders(200, -1);
            return;
        }
        exchange.sendResponseHeaders(200, text.length);
        for (int at = 0; at < text.length; at += PIECE_BYTES) {
            exchange.getResponseBody().write(text, at, Math.min(PIECE_BYTES, text.length - at));
        }
    }

    int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.close();
    }
}
