package io.mirach.key;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.model.Printable;
import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.TrustStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/** Requests to one transit engine of Vault or OpenBao. Thread-safe. */
public final class TransitService {
    private static final Pattern ADDRESS =
            Pattern.compile(
                    "(https://[\\w.:\\[\\]-]+|http://(localhost|127(\\.[0-9]{1,3}){3}|\\[::1])(:[0-9]+)?)/?");
    private static final Pattern PATH = Pattern.compile("\\w[\\w.-]*+(/\\w[\\w.-]*+)*+/?");
    private static final int LIMIT_MS = 20_000;
    private static final int MAX_ANSWER_BYTES = 1 << 20;

    record Answer(int status, JsonNode body) {
        boolean isGood() {
            return status / 100 == 2;
        }

        String words() {
            String error =
                    Printable.line(body.path("errors").path(0).asText().replaceAll("\\s+", " "));
            return (status + " " + error.substring(0, Math.min(error.length(), 300))).strip();
        }
    }

    private final URI engine;
    private final Optional<String> namespace;
    private final Supplier<String> token;
    private final Optional<SSLSocketFactory> tls;
    private final Deadline deadline = new Deadline(Duration.ofMillis(LIMIT_MS));

    /**
     * Makes no request. Fails with IllegalArgumentException.
     *
     * @param token is asked before each request
     * @param trust else that of the system
     */
    public TransitService(
            String address,
            String mount,
            Optional<String> namespace,
            Supplier<String> token,
            Optional<TrustManager> trust) {
        if (!ADDRESS.matcher(address).matches()
                || URI.create(address).getHost() == null
                || URI.create(address).getPort() > 65535) {
            throw new IllegalArgumentException(
                    "the key service's address is https://HOST[:PORT]; http:// is only for loopback, since keys travel to it");
        }
        if (!PATH.matcher(mount).matches()
                || !namespace.stream().allMatch(PATH.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    "the key service's mount and namespace are paths such as team/transit");
        }
        this.engine = URI.create(address).resolve("/v1/" + mount.replaceFirst("/?$", "/"));
        this.namespace = namespace;
        this.token = token;
        this.tls = trust.map(own -> TrustStore.context(own).getSocketFactory());
    }

    Answer post(String path, Map<String, ?> body) {
        return ask("POST", path, body);
    }

    Answer delete(String path) {
        return ask("DELETE", path, Map.of());
    }

    private Answer ask(String method, String path, Map<String, ?> body) {
        try {
            return deadline.call(() -> exchange(method, path, body));
        } catch (IOException failure) {
            throw new MirachException(
                            ErrorCode.KEY_UNAVAILABLE,
                            "cannot ask the key service " + engine + ": " + Deadline.why(failure),
                            failure)
                    .withRemedy(
                            "check that it runs, and its address, CA and token: see docs/keys.md");
        }
    }

    private Answer exchange(String method, String path, Map<String, ?> body) throws IOException {
        String secret = token.get().strip();
        if (!secret.matches("[!-~]+")) {
            throw new IOException("the token is empty, or is more than one word");
        }
        HttpURLConnection http = (HttpURLConnection) engine.resolve(path).toURL().openConnection();
        if (http instanceof HttpsURLConnection https) {
            tls.ifPresent(https::setSSLSocketFactory);
        }
        // The token goes to no other server.
        http.setInstanceFollowRedirects(false);
        http.setConnectTimeout(5000);
        http.setReadTimeout(LIMIT_MS);
        http.setRequestMethod(method);
        http.setRequestProperty("Content-Type", "application/json");
        http.setRequestProperty("X-Vault-Request", "true");
        http.setRequestProperty("X-Vault-Token", secret);
        namespace.ifPresent(name -> http.setRequestProperty("X-Vault-Namespace", name));
        if (method.equals("POST")) {
            http.setDoOutput(true);
            Json.mapper().writeValue(http.getOutputStream(), body);
        }
        int status = http.getResponseCode();
        try (InputStream in = status < 400 ? http.getInputStream() : http.getErrorStream()) {
            return new Answer(
                    status,
                    Json.mapper()
                            .readTree(in == null ? new byte[0] : in.readNBytes(MAX_ANSWER_BYTES)));
        } catch (JsonProcessingException malformed) {
            // Without the cause, which may quote a key.
            throw new IOException("its answer with status " + status + " is not JSON");
        }
    }

    @Override
    public String toString() {
        return engine.toString();
    }
}
