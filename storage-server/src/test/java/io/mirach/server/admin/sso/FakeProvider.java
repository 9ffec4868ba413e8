package io.mirach.server.admin.sso;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.mirach.protocol.Json;
import io.mirach.server.alert.ServerKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * An OpenID provider that can go wrong in ways that a real one does not. Its user has always logged
 * in. {@code ClosedConsoleIT} has a real provider.
 */
public final class FakeProvider implements AutoCloseable {
    public static final String CLIENT = "mirach";
    public static final String SECRET = "client+secret/4711";

    public final String issuer;
    public final String ca;
    public final AtomicInteger unanswered = new AtomicInteger();

    /** The errors with which the next requests for a token are answered. */
    public final Queue<String> errors = new ConcurrentLinkedQueue<>();

    public volatile UnaryOperator<JWTClaimsSet.Builder> claims = UnaryOperator.identity();
    public volatile boolean hangs;

    final Map<String, Object> discovery = new ConcurrentHashMap<>();
    volatile ECKey key = newKey();
    volatile Function<JWTClaimsSet, String> signer = all -> signed(all, key);

    private final HttpsServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    // The parameters of each login, by its code.
    private final Map<String, Map<String, List<String>>> logins = new ConcurrentHashMap<>();

    public FakeProvider() throws IOException, GeneralSecurityException {
        ServerKey tls = ServerKey.of("127.0.0.1");
        ca = tls.ca();
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls.context()));
        server.setExecutor(threads);
        server.createContext("/", this::serve);
        issuer = "https://127.0.0.1:" + server.getAddress().getPort();
        discovery.putAll(
                Map.of(
                        "issuer", issuer,
                        "authorization_endpoint", issuer + "/authorize",
                        "device_authorization_endpoint", issuer + "/device",
                        "token_endpoint", issuer + "/token",
                        "jwks_uri", issuer + "/keys",
                        "subject_types_supported", List.of("public")));
        server.start();
    }

    static ECKey newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
    }

    /** It names the provider's key, whichever one signs. */
    String signed(JWTClaimsSet all, ECKey by) {
        var token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(),
                        all);
        try {
            token.sign(new ECDSASigner(by));
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
        return token.serialize();
    }

    /** The code with which a browser comes back from that page. */
    public String visit(String url) {
        return begin(URLUtils.parseParameters(URI.create(url).getRawQuery()));
    }

    private String begin(Map<String, List<String>> parameters) {
        String code = UUID.randomUUID().toString();
        logins.put(code, parameters);
        return code;
    }

    private void serve(HttpExchange exchange) throws IOException {
        if (hangs) {
            unanswered.incrementAndGet();
            return;
        }
        var form =
                URLUtils.parseParameters(
                        new String(
                                exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        Map<String, ?> answer =
                switch (exchange.getRequestURI().getPath()) {
                    case "/.well-known/openid-configuration" -> new HashMap<>(discovery);
                    case "/keys" -> new JWKSet(key).toJSONObject(true);
                    case "/device" ->
                            Map.of(
                                    "device_code",
                                    begin(form),
                                    "user_code",
                                    "ABCD-EFGH",
                                    "verification_uri",
                                    issuer + "/verify",
                                    "expires_in",
                                    600);
                    case "/token" ->
                            isClient(exchange, form) ? token(form) : error("invalid_client");
                    default -> error("not_found");
                };
        byte[] body = Json.mapper().writeValueAsBytes(answer);
        int refusal = "server_error".equals(answer.get("error")) ? 500 : 400;
        exchange.sendResponseHeaders(answer.containsKey("error") ? refusal : 200, body.length);
        try (exchange) {
            exchange.getResponseBody().write(body);
        }
    }

    private boolean isClient(HttpExchange exchange, Map<String, List<String>> form) {
        return discovery.containsKey("token_endpoint_auth_methods_supported")
                ? List.of(SECRET).equals(form.get("client_secret"))
                : new ClientSecretBasic(new ClientID(CLIENT), new Secret(SECRET))
                        .toHTTPAuthorizationHeader()
                        .equals(exchange.getRequestHeaders().getFirst("Authorization"));
    }

    private static Map<String, ?> error(String code) {
        return Map.of("error", code);
    }

    private Map<String, ?> token(Map<String, List<String>> form) {
        String next = errors.poll();
        if (next != null) {
            return error(next);
        }
        var login = logins.remove(form.getOrDefault("code", form.get("device_code")).get(0));
        CodeChallenge challenge =
                CodeChallenge.compute(
                        CodeChallengeMethod.S256,
                        new CodeVerifier(form.get("code_verifier").get(0)));
        if (login == null || !login.get("code_challenge").contains(challenge.getValue())) {
            return error("invalid_grant");
        }
        JWTClaimsSet.Builder usual =
                new JWTClaimsSet.Builder()
                        .issuer(issuer)
                        .audience(CLIENT)
                        .subject("u-17")
                        .issueTime(inSeconds(0))
                        .expirationTime(inSeconds(300))
                        .claim("nonce", login.get("nonce").get(0))
                        // A second factor only for who asks for it.
                        .claim("acr", login.getOrDefault("acr_values", List.of("1")).get(0))
                        .claim("preferred_username", "alice")
                        .claim("groups", List.of("web", "ops"));
        return Map.of(
                "token_type", "Bearer",
                "access_token", "unused",
                "id_token", signer.apply(claims.apply(usual).build()));
    }

    static Date inSeconds(long seconds) {
        return Date.from(Instant.now().plusSeconds(seconds));
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
