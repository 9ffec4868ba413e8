package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.CreateOnce;
import io.mirach.tls.Credentials;
import io.mirach.tls.Handshakes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;

/**
 * Passes a request on to the meta leader and its answer back. One hop only: a node that is asked
 * this way and does not lead says NOT_LEADER. Blocks. Thread-safe.
 */
public final class LeaderForwarding {
    /** Says that another node has passed the request on. */
    public static final String HOP_HEADER = "Mirach-Forwarded-By";

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(7);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(85);
    private static final int ATTEMPTS = 2;
    private static final int BUFFERED_BYTES = 128 << 10;
    private static final long LOOK_MS = 500;
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final Pattern NOT_IN_PATH =
            Pattern.compile("[^\\w/%.~!$&'()*+,;=:@-]|%(?!\\p{XDigit}{2})");

    private final String self;
    private final Function<Boolean, Optional<String>> leaderHttpAddress;
    private final Supplier<Optional<String>> lastHeardLeader;
    private final Credentials credentials;
    private final Executor executor;
    private final Handshakes handshakes = new Handshakes(CONNECT_TIMEOUT);
    // Whether a former leader answers at all; one question for all who wait for it.
    private final Map<String, CompletableFuture<?>> probes = new ConcurrentHashMap<>();
    // Both guarded by this.
    private List<X509Certificate> chain;
    private HttpClient http;

    /**
     * @param self this node's name
     * @param leaderHttpAddress where the meta leader serves the admin API; asked with true when the
     *     answer must be fresh; may block; empty if no leader is found
     * @param lastHeardLeader the same as far as it is known; never blocks
     * @param executor runs the HTTP client
     */
    public LeaderForwarding(
            String self,
            Function<Boolean, Optional<String>> leaderHttpAddress,
            Supplier<Optional<String>> lastHeardLeader,
            Credentials credentials,
            Executor executor) {
        this.credentials = credentials;
        this.self = self;
        this.lastHeardLeader = lastHeardLeader;
        this.leaderHttpAddress = leaderHttpAddress;
        this.executor = executor;
        this.chain = credentials.keyring().chain();
        this.http = newClient();
    }

    private HttpClient newClient() {
        return credentials
                .newHttpClient()
                .connectTimeout(CONNECT_TIMEOUT)
                .executor(executor)
                .build();
    }

    /** After this node has rejoined, pooled connections would still present its revoked key. */
    private synchronized HttpClient http() {
        List<X509Certificate> current = credentials.keyring().chain();
        if (!current.equals(chain)) {
            chain = current;
            http = newClient();
        }
        return http;
    }

    public void pass(Context request) {
        IfMatch.requireHeeded(request);
        // The leader sees this node hang up in turn, and knows what it has to finish.
        Exchange.endWithCaller();
        boolean read = HttpMessages.isRead(request);
        MirachException last =
                new MirachException(ErrorCode.NOT_READY, "the metadata group has no leader")
                        .withRemedy("see which nodes run with 'mirach cluster show'");
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Optional<String> leader = leaderHttpAddress.apply(attempt > 0);
            if (leader.isEmpty()) {
                throw last;
            }
            try (BodyPieces body = new BodyPieces()) {
                var answer = send(leader.get(), request, read, body);
                // With 503 it no longer leads, or not yet: nothing was done.
                if (answer.statusCode() != 503 || attempt == ATTEMPTS - 1) {
                    give(leader.get(), request, answer, body);
                    return;
                }
            } catch (IOException e) {
                if (HttpMessages.mayChange(request) && !neverSent(e)) {
                    throw new MirachException(
                            ErrorCode.UNKNOWN_OUTCOME,
                            "the request was passed on to the metadata leader at "
                                    + leader.get()
                                    + ", which did not answer; it may have taken effect",
                            e);
                }
                last =
                        new MirachException(
                                ErrorCode.NOT_READY,
                                "the metadata leader at " + leader.get() + " cannot be reached",
                                e);
            }
        }
        throw last;
    }

    /** Passes a change on to the one node that can make it, whether that leads or not. */
    public void passTo(String httpAddress, Context request) throws IOException {
        Exchange.endWithCaller();
        try (BodyPieces body = new BodyPieces()) {
            give(httpAddress, request, send(httpAddress, request, false, body), body);
        }
    }

    private HttpResponse<?> send(String leader, Context request, boolean read, BodyPieces body)
            throws IOException {
        try (Handshakes.Turn turn = handshakes.await(onward(leader, request, read))) {
            return send(leader, turn.request(), read, body);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is stopping", e);
        }
    }

    private HttpResponse<?> send(String leader, HttpRequest onward, boolean read, BodyPieces body)
            throws IOException {
        var sent = http().sendAsync(onward, HttpResponse.BodyHandlers.ofPublisher());
        sent.thenAccept(answer -> answer.body().subscribe(body));
        try {
            return await(leader, sent, read ? READ_TIMEOUT : CHANGE_TIMEOUT);
        } finally {
            if (!sent.isDone()) {
                // Closes the connection.
                sent.cancel(true);
            }
        }
    }

    /**
     * Jetty takes characters that the JDK's client refuses or alters. The leader must judge the
     * same.
     */
    private HttpRequest onward(String leader, Context request, boolean read) throws IOException {
        String path =
                NOT_IN_PATH
                        .matcher(request.path())
                        .replaceAll(odd -> URLEncoder.encode(odd.group(), StandardCharsets.UTF_8));
        byte[] body = read ? new byte[0] : Exchange.current().body();
        HttpRequest.Builder onward =
                credentials
                        .request(HttpEndpoint.parse(leader), path + Query.of(request).encoded())
                        .header(HOP_HEADER, self)
                        .header("Accept", "application/json")
                        .method(
                                read ? "GET" : request.method().name(),
                                body.length == 0
                                        ? HttpRequest.BodyPublishers.noBody()
                                        : HttpRequest.BodyPublishers.ofByteArray(body));
        if (credentials.usesTls()) {
            onward.header(ApiCallers.HEADER, ApiCallers.header(ApiCallers.of(request)));
        } else {
            onward.header(ApiCallers.ADDRESS_HEADER, ascii(ApiCallers.of(request).address()));
        }
        IfMatch.header(request, IfMatch.HEADER)
                .ifPresent(tags -> onward.header(IfMatch.HEADER, ascii(tags)));
        IfMatch.exclusion(request)
                .ifPresent(tags -> onward.header(IfMatch.NONE_HEADER, ascii(tags)));
        // What is no key must not become one on its way.
        Optional.ofNullable(request.header(IdempotencyKey.HEADER))
                .ifPresent(
                        key ->
                                onward.header(
                                        IdempotencyKey.HEADER, CreateOnce.isKey(key) ? key : ""));
        if (body.length > 0) {
            onward.header("Content-Type", "application/json");
        }
        return onward.build();
    }

    private static String ascii(String text) {
        return text.replaceAll("[^\\t -~]", "?");
    }

    /**
     * A leader that has handed over still answers what it began. One that is replaced and silent is
     * given up.
     */
    private <T> T await(String leader, CompletableFuture<T> news, Duration timeout)
            throws IOException {
        long endNanos = System.nanoTime() + timeout.toNanos();
        CompletableFuture<?> probe = CompletableFuture.completedFuture(null);
        while (news.isDone()
                || (endNanos - System.nanoTime() > 0 && !probe.isCompletedExceptionally())) {
            try {
                return Exchange.await(news, LOOK_MS);
            } catch (TimeoutException notYet) {
                if (probe.isDone()
                        && !probe.isCompletedExceptionally()
                        && !lastHeardLeader.get().orElse(leader).equals(leader)) {
                    probe = probe(leader);
                }
            } catch (ExecutionException e) {
                throw e.getCause() instanceof IOException known ? known : new IOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("this node is stopping", e);
            }
        }
        throw new HttpTimeoutException("no answer from " + leader);
    }

    private CompletableFuture<?> probe(String node) {
        CompletableFuture<?> probe =
                probes.computeIfAbsent(
                        node,
                        same ->
                                http().sendAsync(
                                                credentials
                                                        .request(
                                                                HttpEndpoint.parse(node),
                                                                ApiCallers.HEALTH)
                                                        .timeout(PROBE_TIMEOUT)
                                                        .build(),
                                                HttpResponse.BodyHandlers.discarding()));
        probe.whenComplete((answer, failure) -> probes.remove(node, probe));
        return probe;
    }

    /** A short answer comes whole, or counts as none. A long list is passed on as it comes. */
    private void give(String leader, Context request, HttpResponse<?> answer, BodyPieces body)
            throws IOException {
        ByteArrayOutputStream begin = new ByteArrayOutputStream();
        Optional<byte[]> piece;
        do {
            piece = await(leader, body.next(), CHANGE_TIMEOUT);
            piece.ifPresent(begin::writeBytes);
        } while (piece.isPresent() && begin.size() < BUFFERED_BYTES);
        ErrorAnswers.status(request, answer.statusCode());
        answer.headers().firstValue("Content-Type").ifPresent(request::contentType);
        for (String name : List.of("ETag", "Set-Cookie", Paging.HEADER)) {
            answer.headers().firstValue(name).ifPresent(value -> request.header(name, value));
        }
        if (piece.isEmpty()) {
            request.result(begin.toByteArray());
            return;
        }
        try {
            piece = Optional.of(begin.toByteArray());
            while (piece.isPresent()) {
                request.outputStream().write(piece.get());
                piece = await(leader, body.next(), CHANGE_TIMEOUT);
            }
        } catch (IOException | MirachException eitherSideHasGone) {
            Exchange.current().breakOff();
        }
    }

    private static boolean neverSent(IOException e) {
        return e instanceof ConnectException
                || e instanceof HttpConnectTimeoutException
                || e instanceof SSLHandshakeException;
    }
}
