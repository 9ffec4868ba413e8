package io.mirach.server.admin.sso;

import static io.mirach.server.admin.sso.ProviderLink.failed;
import static io.mirach.server.admin.sso.ProviderLink.requireHttps;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jwt.JWT;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.AuthorizationGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.auth.ClientAuthenticationMethod;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.ClientSecretPost;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationSuccessResponse;
import com.nimbusds.oauth2.sdk.device.DeviceCode;
import com.nimbusds.oauth2.sdk.device.DeviceCodeGrant;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import com.nimbusds.openid.connect.sdk.claims.ACR;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import io.mirach.admin.sso.SsoLoginView;
import io.mirach.admin.sso.SsoTokenRequest;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.trust.Sso;
import io.mirach.tls.Token;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Speaks OpenID Connect with the provider, for one request. It fetches the provider's endpoints and
 * keys anew, so none is ever stale. What the provider gets wrong fails with SSO_FAILED. Blocks.
 */
final class Provider {
    /** What the provider says to a code. */
    sealed interface Outcome {
        record Proven(Person person) implements Outcome {}

        /** The user of the device flow has not finished. */
        record Pending(boolean slowDown) implements Outcome {}
    }

    private final ProviderLink.Turn link;
    private final Sso sso;
    private final SsoSettings settings;
    private final ClientID client;
    private final OIDCProviderMetadata metadata;

    Provider(ProviderLink.Turn link, Sso sso) throws InterruptedException {
        this.link = link;
        this.sso = sso;
        this.settings = sso.settings();
        this.client = new ClientID(settings.clientId());
        String root = settings.issuer().replaceFirst("/$", "");
        try {
            this.metadata =
                    OIDCProviderMetadata.parse(
                            link.get(URI.create(root + "/.well-known/openid-configuration")));
        } catch (ParseException | IllegalArgumentException e) {
            throw failed("has an invalid discovery document: " + e.getMessage());
        }
        if (!metadata.getIssuer().getValue().equals(settings.issuer())) {
            throw failed("names another issuer: " + metadata.getIssuer());
        }
        requireHttps("authorization_endpoint", metadata.getAuthorizationEndpointURI());
        requireHttps("token_endpoint", metadata.getTokenEndpointURI());
        requireHttps("jwks_uri", metadata.getJWKSetURI());
    }

    /** So an ID token is of use only with the verifier, which only the login's caller has. */
    private static Nonce nonceOf(String verifier) {
        return new Nonce(Sha256.ofText("Mirach: the nonce of a login\n" + verifier));
    }

    private AuthenticationRequest.Builder request(URI redirect, String verifier) {
        Scope scope = new Scope("openid");
        settings.scopes().forEach(scope::add);
        List<ACR> classes = settings.acr().stream().map(ACR::new).toList();
        return new AuthenticationRequest.Builder(ResponseType.CODE, scope, client, redirect)
                .endpointURI(metadata.getAuthorizationEndpointURI())
                .nonce(nonceOf(verifier))
                .codeChallenge(new CodeVerifier(verifier), CodeChallengeMethod.S256)
                .acrValues(classes.isEmpty() ? null : classes);
    }

    SsoLoginView beginInBrowser(URI redirect) {
        String verifier = Token.newSecret();
        String state = Token.newSecret();
        URI url = request(redirect, verifier).state(new State(state)).build().toURI();
        return new SsoLoginView(url.toString(), verifier, Optional.of(state), Optional.empty());
    }

    /**
     * RFC 8628 has no nonce, PKCE or acr_values. They are sent all the same: providers must ignore
     * what they do not know, and Keycloak demands PKCE of a client in both flows or in none.
     */
    SsoLoginView beginOnDevice() throws InterruptedException {
        URI endpoint = metadata.getDeviceAuthorizationEndpointURI();
        if (endpoint == null) {
            throw failed("does not offer the device flow")
                    .withRemedy("enable it at the provider, or use the console");
        }
        String verifier = Token.newSecret();
        Map<String, List<String>> form =
                new HashMap<>(request(endpoint, verifier).build().toParameters());
        form.keySet().removeAll(List.of("response_type", "redirect_uri"));
        HTTPResponse answer = post(requireHttps("device_authorization_endpoint", endpoint), form);
        if (!answer.indicatesSuccess()) {
            throw failed("refuses the device flow: " + described(ErrorObject.parse(answer)));
        }
        try {
            var begun = DeviceAuthorizationSuccessResponse.parse(answer);
            URI page =
                    Objects.requireNonNullElse(
                            begun.getVerificationURIComplete(), begun.getVerificationURI());
            if (!"https".equals(page.getScheme())) {
                throw failed("names no https URL as its verification_uri");
            }
            var device =
                    new SsoLoginView.Device(
                            begun.getUserCode().getValue(),
                            begun.getDeviceCode().getValue(),
                            TimeUnit.SECONDS.toMillis(Math.max(1, begun.getInterval())),
                            TimeUnit.SECONDS.toMillis(begun.getLifetime()));
            return new SsoLoginView(
                    page.toString(), verifier, Optional.empty(), Optional.of(device));
        } catch (ParseException | IllegalArgumentException e) {
            throw failed("has begun the device flow wrongly: " + e.getMessage());
        }
    }

    /** Fails with UNAUTHENTICATED unless the code and its ID token are good. */
    Outcome redeem(SsoTokenRequest request) throws InterruptedException {
        boolean inBrowser = request.redirectUri().isPresent();
        AuthorizationGrant grant =
                inBrowser
                        ? new AuthorizationCodeGrant(
                                new AuthorizationCode(request.code()),
                                URI.create(request.redirectUri().orElseThrow()))
                        : new DeviceCodeGrant(new DeviceCode(request.code()));
        Map<String, List<String>> form = new HashMap<>(grant.toParameters());
        form.put("code_verifier", List.of(request.verifier()));
        HTTPResponse answer = post(metadata.getTokenEndpointURI(), form);
        if (!answer.indicatesSuccess()) {
            return refused(ErrorObject.parse(answer), inBrowser);
        }
        return new Outcome.Proven(
                Person.of(
                        idTokenOf(answer),
                        keys(),
                        settings,
                        nonceOf(request.verifier()),
                        inBrowser));
    }

    private static Outcome refused(ErrorObject error, boolean inBrowser) {
        String code = Objects.requireNonNullElse(error.getCode(), "");
        if (!inBrowser && (code.equals("authorization_pending") || code.equals("slow_down"))) {
            return new Outcome.Pending(code.equals("slow_down"));
        }
        if (error.getHTTPStatusCode() / 100 != 4
                || error.getHTTPStatusCode() == 429
                || code.endsWith("_client")) {
            throw failed("issues no token: " + described(error));
        }
        throw new MirachException(
                        ErrorCode.UNAUTHENTICATED,
                        "the identity provider refuses this login: "
                                + ProviderLink.quoted(described(error)))
                .withRemedy("log in again");
    }

    private static String described(ErrorObject error) {
        return Objects.requireNonNullElse(
                        error.getCode(), "HTTP status " + error.getHTTPStatusCode())
                + (error.getDescription() == null ? "" : " (" + error.getDescription() + ")");
    }

    private static JWT idTokenOf(HTTPResponse answer) {
        try {
            return Optional.ofNullable(OIDCTokenResponse.parse(answer).getOIDCTokens().getIDToken())
                    .orElseThrow(() -> failed("has issued no ID token"));
        } catch (ParseException | IllegalArgumentException e) {
            // The message may quote a token.
            throw failed("has issued malformed tokens");
        }
    }

    JWKSet keys() throws InterruptedException {
        try {
            return JWKSet.parse(link.get(metadata.getJWKSetURI()));
        } catch (java.text.ParseException e) {
            throw failed("has invalid keys: " + e.getMessage());
        }
    }

    /** As this cluster's client. */
    private HTTPResponse post(URI endpoint, Map<String, List<String>> form)
            throws InterruptedException {
        form.put("client_id", List.of(client.getValue()));
        HTTPRequest request = new HTTPRequest(HTTPRequest.Method.POST, endpoint);
        request.setHeader("Content-Type", "application/x-www-form-urlencoded");
        request.setBody(URLUtils.serializeParameters(form));
        sso.clientSecret()
                .map(Secret::new)
                .map(
                        secret ->
                                takesBasicAuthentication()
                                        ? new ClientSecretBasic(client, secret)
                                        : new ClientSecretPost(client, secret))
                .ifPresent(proof -> proof.applyTo(request));
        return link.post(request);
    }

    private boolean takesBasicAuthentication() {
        List<ClientAuthenticationMethod> methods = metadata.getTokenEndpointAuthMethods();
        return methods == null || methods.contains(ClientAuthenticationMethod.CLIENT_SECRET_BASIC);
    }
}
