package io.mirach.server.alert;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records requests on loopback. Every answer has a body, and a location to go on to. */
public final class WebhookServer implements AutoCloseable {
    static final String BODY = "internal-page";

    public record Request(String line, Headers headers, String body) {}

    public final List<Request> requests = new CopyOnWriteArrayList<>();
    public volatile int status = 200;
    private final HttpServer server;

    public WebhookServer() throws IOException {
        this(HttpServer.create());
    }

    static WebhookServer withTls(ServerKey key) throws IOException, GeneralSecurityException {
        HttpsServer server = HttpsServer.create();
        server.setHttpsConfigurator(new HttpsConfigurator(key.context()));
        return new WebhookServer(server);
    }

    private WebhookServer(HttpServer server) throws IOException {
        this.server = server;
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    requests.add(
                            new Request(
                                    exchange.getRequestMethod() + " " + exchange.getRequestURI(),
                                    exchange.getRequestHeaders(),
                                    new String(
                                            exchange.getRequestBody().readAllBytes(),
                                            StandardCharsets.UTF_8)));
                    exchange.getResponseHeaders().add("Location", "/elsewhere");
                    exchange.sendResponseHeaders(status, BODY.length());
                    exchange.getResponseBody().write(BODY.getBytes(StandardCharsets.UTF_8));
                    exchange.close();
                });
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    public String url(String path) {
        return "http://127.0.0.1:" + port() + path;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
