package io.mirach.server.admin.sso;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWT;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.claims.IDTokenClaimsSet;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.SsoRule;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The user whom a verified ID token names. Immutable. */
final class Person {
    private final IDTokenClaimsSet claims;
    private final SsoSettings settings;

    private Person(IDTokenClaimsSet claims, SsoSettings settings) {
        this.claims = claims;
        this.settings = settings;
    }

    /**
     * Checks signature, issuer, audience, times and nonce. Fails with UNAUTHENTICATED.
     *
     * @param needsNonce false in the device flow, where only some providers return it
     */
    static Person of(
            JWT idToken, JWKSet keys, SsoSettings settings, Nonce nonce, boolean needsNonce) {
        // Neither "none", nor HMAC with a key that others know.
        Set<JWSAlgorithm> algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
        algorithms.addAll(JWSAlgorithm.Family.EC);
        var validator =
                new IDTokenValidator(
                        new Issuer(settings.issuer()),
                        new ClientID(settings.clientId()),
                        new JWSVerificationKeySelector<SecurityContext>(
                                algorithms, new ImmutableJWKSet<>(keys)),
                        null);
        try {
            boolean hasNonce =
                    needsNonce
                            || (idToken.getJWTClaimsSet() != null
                                    && idToken.getJWTClaimsSet().getClaim("nonce") != null);
            IDTokenClaimsSet claims = validator.validate(idToken, hasNonce ? nonce : null);
            // Nimbus accepts another client's token that lists this one among its audiences.
            Object party = claims.getClaim("azp");
            if (party != null && !party.equals(settings.clientId())) {
                throw new BadJOSEException("it was issued to another client (azp): " + party);
            }
            return new Person(claims, settings);
        } catch (BadJOSEException | JOSEException | java.text.ParseException e) {
            throw new MirachException(
                            ErrorCode.UNAUTHENTICATED,
                            "the ID token is invalid: "
                                    + ProviderLink.quoted(String.valueOf(e.getMessage())))
                    .withRemedy("check 'mirach sso show', the provider's client, and the clocks");
        }
    }

    /** The provider's lasting id of this user. */
    String subject() {
        return claims.getSubject().getValue();
    }

    /** Fails with FORBIDDEN if there is none. */
    String name() {
        if (!(claims.getClaim(settings.nameClaim()) instanceof String name)) {
            throw refusal(
                    "the ID token has no claim '" + settings.nameClaim() + "' with a name",
                    "have the provider add it, or choose another by 'mirach sso set --name-claim'");
        }
        if (settings.nameClaim().equals("email")
                && String.valueOf(claims.getClaim("email_verified")).equals("false")) {
            throw refusal("the address " + name + " is not verified", "verify it at the provider");
        }
        return name;
    }

    /** Fails with FORBIDDEN if the settings give this user nothing. */
    Grant grantUntil(long expiresAtMs) {
        requireOneOf("acr", settings.acr());
        requireOneOf("amr", settings.amr());
        List<?> groups = valuesOf(settings.groupsClaim());
        SsoRule rule =
                settings.ruleFor(groups)
                        .orElseThrow(
                                () ->
                                        refusal(
                                                "no group of %s has a role; the claim '%s' has %s"
                                                        .formatted(
                                                                name(),
                                                                settings.groupsClaim(),
                                                                groups),
                                                "ask for one of the groups in 'mirach sso show'"));
        try {
            return rule.grantTo(name(), expiresAtMs);
        } catch (IllegalArgumentException e) {
            throw refusal(
                    "'" + name() + "' is no valid user name",
                    "it takes letters, digits and ._@+-; see 'mirach sso set --name-claim'");
        }
    }

    private void requireOneOf(String claim, List<String> accepted) {
        List<?> shown = valuesOf(claim);
        if (!accepted.isEmpty() && Collections.disjoint(accepted, shown)) {
            throw refusal(
                    "the login of %s lacks the required second factor: its %s is %s, not one of %s"
                            .formatted(name(), claim, shown, accepted),
                    "log out at the provider, and log in with your second factor");
        }
    }

    /** Some providers write a list of one as a string. */
    private List<String> valuesOf(String claim) {
        Object value = claims.getClaim(claim);
        List<?> all = value instanceof List<?> list ? list : Collections.singletonList(value);
        return all.stream().filter(String.class::isInstance).map(String.class::cast).toList();
    }

    private static MirachException refusal(String why, String remedy) {
        return new MirachException(ErrorCode.FORBIDDEN, ProviderLink.quoted(why))
                .withRemedy(remedy);
    }
}
