package io.mirach.server.admin.sso;

import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import io.mirach.model.Printable;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Shares;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.Exchange;
import io.mirach.tls.Pem;
import io.mirach.tls.TrustStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A node's HTTPS calls to the identity provider. Anybody can cause them, so their number, time and
 * size are bounded. Nimbus's own client bounds only single reads. Blocks. Thread-safe.
 */
public final class ProviderLink {
    /** For all calls of one request. */
    static final Duration LIMIT = Duration.ofSeconds(10);

    static final int MAX_ANSWER_BYTES = 256 << 10;

    // A quarter of a node's places for strangers, so that other logins and joins find theirs.
    private final Shares turns = new Shares("the requests to the identity provider", 16, 4);

    // Both guarded by this.
    private Optional<String> caPem = Optional.empty();
    private @Nullable HttpClient client;

    /** Fails with BACK_PRESSURED, or with INVALID_ARGUMENT for a damaged CA. */
    Turn open(Caller caller, Optional<String> trusted) {
        HttpClient http = clientFor(trusted);
        return new Turn(http, turns.take(Shares.Party.of(caller), 1));
    }

    private synchronized HttpClient clientFor(Optional<String> trusted) {
        if (client == null || !caPem.equals(trusted)) {
            client =
                    HttpClient.newBuilder()
                            .version(HttpClient.Version.HTTP_1_1)
                            .connectTimeout(LIMIT)
                            .sslContext(tls(trusted))
                            .build();
            caPem = trusted;
        }
        return client;
    }

    private static SSLContext tls(Optional<String> trusted) {
        try {
            if (trusted.isEmpty()) {
                return SSLContext.getDefault();
            }
            List<X509Certificate> authorities = Pem.certificates(trusted.get());
            if (authorities.isEmpty()) {
                throw new IllegalArgumentException("there is no certificate in PEM");
            }
            return TrustStore.context(TrustStore.of(authorities));
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "the provider's CA: " + e.getMessage(), e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has TLS", e);
        }
    }

    static MirachException failed(String why) {
        return new MirachException(ErrorCode.SSO_FAILED, "the identity provider " + quoted(why))
                .withRemedy(
                        "check the provider, and 'mirach sso show'. Root on a node needs no login");
    }

    /** For a text with words of the provider. */
    static String quoted(String text) {
        return Printable.line(text.length() > 400 ? text.substring(0, 400) + "..." : text);
    }

    /** Fails with SSO_FAILED unless the provider has named an https URL. */
    static URI requireHttps(String what, @Nullable URI url) {
        if (url == null || !SsoSettings.isHttps(url)) {
            throw failed("names no https URL as its " + what);
        }
        return url;
    }

    /** The calls of one request. Confined to its thread. */
    static final class Turn implements AutoCloseable {
        private final HttpClient http;
        private final Shares.Held place;
        private final long endNanos = Scheduler.nanoTime() + LIMIT.toNanos();

        private Turn(HttpClient http, Shares.Held place) {
            this.http = http;
            this.place = place;
        }

        /** The body of a 200. */
        String get(URI url) throws InterruptedException {
            HTTPResponse answer = send(HttpRequest.newBuilder(url));
            if (answer.getStatusCode() != HTTPResponse.SC_OK) {
                throw failed("answers " + url + " with HTTP status " + answer.getStatusCode());
            }
            return answer.getBody();
        }

        HTTPResponse post(HTTPRequest form) throws InterruptedException {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(form.getURI())
                            .POST(HttpRequest.BodyPublishers.ofString(form.getBody()));
            form.getHeaderMap()
                    .forEach((name, all) -> all.forEach(value -> request.header(name, value)));
            return send(request);
        }

        private HTTPResponse send(HttpRequest.Builder builder) throws InterruptedException {
            HttpRequest request = builder.setHeader("Accept", "application/json").build();
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            CompletableFuture<HttpResponse<Void>> whole = new CompletableFuture<>();
            CompletableFuture<HttpResponse<Void>> sent =
                    http.sendAsync(
                            request,
                            HttpResponse.BodyHandlers.ofByteArrayConsumer(
                                    piece -> piece.ifPresent(bytes -> add(bytes, body, whole))));
            sent.whenComplete(
                    (answer, failure) -> {
                        if (failure == null) {
                            whole.complete(answer);
                        } else {
                            whole.completeExceptionally(failure);
                        }
                    });
            String at = "at " + request.uri().getAuthority();
            try {
                long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - Scheduler.nanoTime());
                HTTPResponse answer = new HTTPResponse(Exchange.await(whole, leftMs).statusCode());
                answer.setHeader("Content-Type", "application/json");
                answer.setBody(body.toString(StandardCharsets.UTF_8));
                return answer;
            } catch (TimeoutException e) {
                throw failed(at + " has not answered within " + LIMIT.toSeconds() + " s");
            } catch (ExecutionException e) {
                throw failed(at + " " + reason(Objects.requireNonNullElse(e.getCause(), e)));
            } finally {
                // Closes the connection, unless the answer is complete.
                sent.cancel(true);
            }
        }

        private static void add(byte[] bytes, ByteArrayOutputStream body, CompletableFuture<?> to) {
            if (body.size() + bytes.length > MAX_ANSWER_BYTES) {
                to.completeExceptionally(new IOException("the answer is too long"));
            } else {
                body.writeBytes(bytes);
            }
        }

        private static String reason(Throwable failure) {
            if (failure instanceof ConnectException) {
                return "cannot be reached";
            }
            return (failure instanceof SSLException ? "fails the TLS check: " : "has failed: ")
                    + failure.getMessage();
        }

        @Override
        public void close() {
            place.close();
        }
    }
}
