package io.mirach.server.admin.console;

import io.mirach.protocol.WebPageGuard;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves the console's files to anybody, and leaves all other requests to the API. It never waits
 * for a caller, so it needs none of the API's places. Thread-safe.
 */
public final class ConsoleFiles extends Handler.Wrapper {
    private final WebPageGuard guard;
    private final BooleanSupplier closed;
    private final Consumer<Request> loading;
    // Each file has one path, so the class path bounds it.
    private final Map<String, ConsoleFile> files = new ConcurrentHashMap<>();

    /**
     * @param closed whether the cluster refuses strangers
     * @param loading keeps a stranger's connection from being cut in the middle of a file
     */
    public ConsoleFiles(WebPageGuard guard, BooleanSupplier closed, Consumer<Request> loading) {
        this.guard = guard;
        this.closed = closed;
        this.loading = loading;
    }

    @Override
    public boolean handle(Request request, Response response, Callback sent) throws Exception {
        Optional<ConsoleFile> file = wanted(request);
        if (file.isEmpty() || isRefused(request)) {
            return super.handle(request, response, sent);
        }
        if (closed.getAsBoolean() && crossesNetworkInPlainText(request)) {
            // Before somebody pastes a token into the page.
            response.setStatus(HttpStatus.TEMPORARY_REDIRECT_307);
            response.getHeaders()
                    .put(
                            HttpHeader.LOCATION,
                            "https://"
                                    + request.getHttpURI().getAuthority()
                                    + request.getHttpURI().getPath());
            sent.succeeded();
            return true;
        }
        loading.accept(request);
        send(file.get(), request.getHeaders(), response, sent);
        return true;
    }

    private Optional<ConsoleFile> wanted(Request request) throws IOException {
        String path = request.getHttpURI().getPath();
        // To programs, such as a load balancer's probe, the root is a path without a route.
        if (!List.of("GET", "HEAD").contains(request.getMethod())
                || (path.equals("/")
                        && !request.getHeaders()
                                .getQualityCSV(HttpHeader.ACCEPT)
                                .contains("text/html"))) {
            return Optional.empty();
        }
        if (!files.containsKey(path)) {
            ConsoleFile.at(path).ifPresent(file -> files.put(path, file));
        }
        return Optional.ofNullable(files.get(path));
    }

    /** The API says why. */
    private boolean isRefused(Request request) {
        return guard.refusal(
                        request.getMethod(),
                        name -> Optional.ofNullable(request.getHeaders().get(name)))
                .isPresent();
    }

    private static boolean crossesNetworkInPlainText(Request request) {
        return !request.isSecure()
                && request.getConnectionMetaData().getRemoteSocketAddress()
                        instanceof InetSocketAddress remote
                && !remote.getAddress().isLoopbackAddress();
    }

    private static void send(ConsoleFile file, HttpFields asked, Response response, Callback sent) {
        boolean gzip = asked.getQualityCSV(HttpHeader.ACCEPT_ENCODING).contains("gzip");
        ByteBuffer content = file.content(gzip);
        response.getHeaders()
                .put(HttpHeader.CONTENT_TYPE, file.type)
                .put(HttpHeader.CONTENT_LENGTH, content.remaining())
                // Browsers ask each time, so that they keep no scripts of the release before.
                .put(HttpHeader.CACHE_CONTROL, "no-cache")
                .put(HttpHeader.ETAG, file.entityTag)
                .put(HttpHeader.VARY, "Accept, Accept-Encoding")
                .put("Content-Security-Policy", file.securityPolicy)
                .put("X-Content-Type-Options", "nosniff")
                .put("Referrer-Policy", "same-origin");
        if (asked.getValuesList(HttpHeader.IF_NONE_MATCH).stream()
                .anyMatch(tags -> tags.contains(file.entityTag))) {
            response.setStatus(HttpStatus.NOT_MODIFIED_304);
            sent.succeeded();
            return;
        }
        if (gzip) {
            response.getHeaders().put(HttpHeader.CONTENT_ENCODING, "gzip");
        }
        response.write(true, content, sent);
    }
}
