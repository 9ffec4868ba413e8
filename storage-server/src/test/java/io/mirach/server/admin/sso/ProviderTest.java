package io.mirach.server.admin.sso;

import static io.mirach.server.admin.sso.FakeProvider.inSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.mirach.admin.sso.SsoLoginView;
import io.mirach.admin.sso.SsoTokenRequest;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.SsoRule;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.alert.ServerKey;
import io.mirach.server.metadata.trust.Sso;
import io.mirach.tls.Token;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which answers of a provider log a user in. */
@Tag("slow")
class ProviderTest {
    private static final String CONSOLE = "https://console.test/";

    private final ProviderLink link = new ProviderLink();
    @AutoClose private FakeProvider fake;
    private String ca;
    private String secret = FakeProvider.SECRET;
    private String nameClaim = SsoSettings.NAME_CLAIM;
    private List<String> amr = List.of();

    @BeforeEach
    void start() throws Exception {
        fake = new FakeProvider();
        ca = fake.ca;
    }

    private interface Step<T> {
        T at(Provider provider) throws InterruptedException;
    }

    private <T> T ask(Step<T> step) throws InterruptedException {
        var settings =
                new SsoSettings(
                        fake.issuer,
                        FakeProvider.CLIENT,
                        Optional.of(ca),
                        List.of(),
                        nameClaim,
                        SsoSettings.GROUPS_CLAIM,
                        List.of("gold"),
                        amr,
                        List.of(
                                new SsoRule("ops", Role.ADMIN, Optional.empty()),
                                new SsoRule("web", Role.PROJECT_USER, Optional.of("shop"))));
        try (ProviderLink.Turn turn = link.open(Caller.stranger(""), settings.caPem())) {
            return step.at(
                    new Provider(turn, new Sso(new UUID(0, 0), settings, Optional.of(secret))));
        }
    }

    private SsoTokenRequest fromBrowser() throws InterruptedException {
        SsoLoginView begun = ask(provider -> provider.beginInBrowser(URI.create(CONSOLE)));
        return new SsoTokenRequest(begun.verifier(), fake.visit(begun.url()), Optional.of(CONSOLE));
    }

    private SsoTokenRequest fromDevice() throws InterruptedException {
        SsoLoginView begun = ask(Provider::beginOnDevice);
        return new SsoTokenRequest(
                begun.verifier(), begun.device().orElseThrow().deviceCode(), Optional.empty());
    }

    private Grant finish(SsoTokenRequest request) throws InterruptedException {
        return ((Provider.Outcome.Proven) ask(provider -> provider.redeem(request)))
                .person()
                .grantUntil(1);
    }

    private static void fails(ThrowingCallable call, ErrorCode code, String why) {
        assertThatThrownBy(call)
                .hasMessageContaining(why)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    private void bothFlowsFail(ErrorCode code, String why) {
        fails(() -> finish(fromBrowser()), code, why);
        fails(() -> finish(fromDevice()), code, why);
    }

    private void refused(UnaryOperator<JWTClaimsSet.Builder> claims, ErrorCode code, String why) {
        fake.claims = claims;
        bothFlowsFail(code, why);
    }

    @Test
    void theFirstRuleForOneOfTheGroupsApplies() throws Exception {
        assertThat(finish(fromBrowser()))
                .extracting(Grant::name, Grant::role)
                .containsExactly("sso:alice", Role.ADMIN);

        fake.claims = all -> all.claim("groups", "web");
        assertThat(finish(fromDevice()))
                .extracting(Grant::role, Grant::projects)
                .containsExactly(Role.PROJECT_USER, List.of("shop"));

        refused(all -> all.claim("groups", List.of("OPS", 7)), ErrorCode.FORBIDDEN, "[OPS]");
        refused(all -> all.claim("groups", null), ErrorCode.FORBIDDEN, "no group of alice");
    }

    @Test
    void aTokenForAnotherIssuerClientTimeOrLoginIsRefused() {
        ErrorCode code = ErrorCode.UNAUTHENTICATED;
        refused(all -> all.issuer(fake.issuer + "/other"), code, "issuer");
        refused(all -> all.audience("wiki"), code, "audience");
        refused(
                all -> all.audience(List.of("wiki", FakeProvider.CLIENT)).claim("azp", "wiki"),
                code,
                "azp");
        refused(all -> all.expirationTime(inSeconds(-120)), code, "Expired");
        refused(all -> all.expirationTime(null), code, "exp");
        refused(all -> all.issueTime(inSeconds(120)), code, "issue time");
        refused(all -> all.claim("nonce", "another"), code, "nonce");
    }

    @Test
    void onlyTheDeviceFlowMayLackTheNonce() throws Exception {
        fake.claims = all -> all.claim("nonce", null);

        assertThat(finish(fromDevice()).role()).isEqualTo(Role.ADMIN);
        fails(() -> finish(fromBrowser()), ErrorCode.UNAUTHENTICATED, "nonce");
    }

    @Test
    void onlyTheProvidersPresentKeySigns() throws Exception {
        var old = fake.key;
        finish(fromBrowser());
        fake.key = FakeProvider.newKey();
        assertThat(finish(fromBrowser()).role()).isEqualTo(Role.ADMIN);

        fake.signer = all -> fake.signed(all, old);
        bothFlowsFail(ErrorCode.UNAUTHENTICATED, "Invalid signature");
        fake.signer = all -> new PlainJWT(all).serialize();
        bothFlowsFail(ErrorCode.UNAUTHENTICATED, "Signed ID token expected");
        fake.signer = all -> withHmac(all, fake.key.toPublicJWK().toJSONString());
        bothFlowsFail(ErrorCode.UNAUTHENTICATED, "algorithm");
        fake.signer = all -> "no token";
        bothFlowsFail(ErrorCode.SSO_FAILED, "malformed tokens");
    }

    private static String withHmac(JWTClaimsSet all, String key) {
        var token = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), all);
        try {
            token.sign(new MACSigner(key));
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
        return token.serialize();
    }

    @Test
    void aLoginWithoutTheSecondFactorIsRefused() throws Exception {
        refused(all -> all.claim("acr", "silver"), ErrorCode.FORBIDDEN, "acr is [silver]");
        refused(all -> all.claim("acr", null), ErrorCode.FORBIDDEN, "second factor");

        amr = List.of("otp", "hwk");
        refused(all -> all.claim("amr", List.of("pwd")), ErrorCode.FORBIDDEN, "amr is [pwd]");
        fake.claims = all -> all.claim("amr", List.of("pwd", "hwk"));
        assertThat(finish(fromBrowser()).role()).isEqualTo(Role.ADMIN);
    }

    @Test
    void aUserNeedsANameThatIsFitForTheAuditLog() {
        ErrorCode code = ErrorCode.FORBIDDEN;
        refused(all -> all.claim(nameClaim, null), code, "no claim 'preferred_username'");
        refused(all -> all.claim(nameClaim, "a\nb"), code, "'a\\nb' is no valid user name");
        refused(all -> all.claim(nameClaim, "sso:bob"), code, "no valid user name");
        nameClaim = "email";
        refused(
                all -> all.claim("email", "a@example.com").claim("email_verified", false),
                code,
                "not verified");
    }

    @Test
    void aCodeWorksOnceAndOnlyWithItsVerifier() throws Exception {
        SsoTokenRequest request = fromBrowser();
        finish(request);
        fails(() -> finish(request), ErrorCode.UNAUTHENTICATED, "invalid_grant");

        var other =
                new SsoTokenRequest(Token.newSecret(), fromBrowser().code(), request.redirectUri());
        fails(() -> finish(other), ErrorCode.UNAUTHENTICATED, "invalid_grant");
    }

    @Test
    void theClientProvesItselfAsTheProviderAsks() throws Exception {
        fake.discovery.put("token_endpoint_auth_methods_supported", List.of("client_secret_post"));
        assertThat(finish(fromBrowser()).role()).isEqualTo(Role.ADMIN);

        secret = "wrong";
        bothFlowsFail(ErrorCode.SSO_FAILED, "invalid_client");
    }

    @Test
    void aProviderThatIsNotTheConfiguredOneGetsNoSecret() {
        fake.discovery.put("token_endpoint", fake.issuer.replace("https", "http") + "/token");
        bothFlowsFail(ErrorCode.SSO_FAILED, "no https URL as its token_endpoint");

        fake.discovery.put("issuer", fake.issuer + "/");
        bothFlowsFail(ErrorCode.SSO_FAILED, "names another issuer");

        ca = ServerKey.of("127.0.0.1").ca();
        bothFlowsFail(ErrorCode.SSO_FAILED, "fails the TLS check");
    }

    @Test
    void aBrokenProviderIsNamedAsTheCause() {
        fake.discovery.remove("device_authorization_endpoint");
        fails(this::fromDevice, ErrorCode.SSO_FAILED, "does not offer the device flow");

        fake.errors.add("server_error");
        fails(() -> finish(fromBrowser()), ErrorCode.SSO_FAILED, "server_error");

        fake.discovery.remove("subject_types_supported");
        bothFlowsFail(ErrorCode.SSO_FAILED, "invalid discovery document");

        fake.discovery.put("padding", "x".repeat(ProviderLink.MAX_ANSWER_BYTES));
        bothFlowsFail(ErrorCode.SSO_FAILED, "too long");
    }
}
