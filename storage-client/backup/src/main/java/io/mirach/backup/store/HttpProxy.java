package io.mirach.backup.store;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The proxy in front of one store. Messages never contain its credentials. Thread-safe. */
public final class HttpProxy {
    /** Names a store's proxy for commands, as the setting does for workers. */
    public static final String VARIABLE = "MIRACH_S3_PROXY";

    private final URI url;
    private final Optional<PasswordAuthentication> login;

    // Java reuses a connection only with the same instance.
    private final Authenticator authenticator =
            new Authenticator() {
                @Override
                protected @Nullable PasswordAuthentication getPasswordAuthentication() {
                    return getRequestorType() == RequestorType.PROXY ? login.orElse(null) : null;
                }
            };

    private HttpProxy(URI url) {
        this.url = url;
        this.login =
                Optional.ofNullable(url.getUserInfo())
                        .map(both -> both.split(":", 2))
                        .map(
                                parts ->
                                        new PasswordAuthentication(
                                                parts[0],
                                                (parts.length > 1 ? parts[1] : "").toCharArray()));
    }

    /** Empty for {@code none}. Fails with INVALID_CONFIG. */
    public static Optional<HttpProxy> ofSetting(String setting, String text) {
        if (text.strip().equals("none")) {
            return Optional.empty();
        }
        URI url =
                parse(text)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.INVALID_CONFIG,
                                                        setting
                                                                + " must be http://[USER:PASSWORD@]HOST[:PORT] or none")
                                                .withRemedy(
                                                        "percent-encode special characters in USER and PASSWORD"));
        return Optional.of(new HttpProxy(url));
    }

    /** By HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Empty if Java has its own proxy. */
    public static Optional<HttpProxy> ofEnvironment(Map<String, String> env, URI store) {
        if (System.getProperty(store.getScheme() + ".proxyHost") != null
                || Stream.of(variable(env, "no_proxy").orElse("").split("[,\\s]+"))
                        .anyMatch(entry -> covers(entry.toLowerCase(Locale.ROOT), store))) {
            return Optional.empty();
        }
        return variable(env, store.getScheme() + "_proxy")
                .flatMap(HttpProxy::parse)
                .map(HttpProxy::new);
    }

    private static Optional<String> variable(Map<String, String> env, String name) {
        return Stream.of(name, name.toUpperCase(Locale.ROOT))
                .map(each -> env.getOrDefault(each, ""))
                .filter(value -> !value.isBlank())
                .findFirst();
    }

    private static boolean covers(String entry, URI store) {
        String host = "." + store.getHost().toLowerCase(Locale.ROOT);
        String suffix = "." + entry.replaceFirst("^\\*?\\.", "");
        return entry.equals("*")
                || (!entry.isEmpty()
                        && (host.endsWith(suffix)
                                || (host + ":" + portOf(store)).endsWith(suffix)));
    }

    private static Optional<URI> parse(String text) {
        try {
            return Optional.of(URI.create((text.contains("://") ? "" : "http://") + text.strip()))
                    .filter(
                            url ->
                                    "http".equals(url.getScheme())
                                            && url.getHost() != null
                                            && url.getPort() <= 65535
                                            && url.getPath().length() <= 1
                                            && url.getQuery() == null
                                            && url.getFragment() == null);
        } catch (IllegalArgumentException quotesThePassword) {
            return Optional.empty();
        }
    }

    private static int portOf(URI url) {
        int usual = url.getScheme().equals("https") ? 443 : 80;
        return url.getPort() < 0 ? usual : url.getPort();
    }

    HttpURLConnection open(URI request) throws IOException {
        HttpURLConnection http =
                (HttpURLConnection)
                        request.toURL()
                                .openConnection(
                                        new Proxy(
                                                Proxy.Type.HTTP,
                                                InetSocketAddress.createUnresolved(
                                                        url.getHost(), portOf(url))));
        if (request.getScheme().equals("https")) {
            // A header would go through the tunnel, to the store. The launcher allows Basic here.
            http.setAuthenticator(authenticator);
        } else if (login.isPresent()) {
            // Java cannot repeat a streamed request after a challenge.
            http.setRequestProperty(
                    "Proxy-Authorization",
                    "Basic "
                            + Base64.getEncoder()
                                    .encodeToString(
                                            url.getUserInfo().getBytes(StandardCharsets.UTF_8)));
        }
        return http;
    }

    /** With its credentials. */
    public String secretUrl() {
        return url.toString();
    }

    /** For messages: the way that requests take. */
    String route() {
        return " through the proxy " + url.getHost() + ":" + portOf(url);
    }
}
