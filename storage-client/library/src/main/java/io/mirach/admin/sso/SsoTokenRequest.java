package io.mirach.admin.sso;

import io.mirach.model.trust.Sha256;
import java.util.Objects;
import java.util.Optional;

/**
 * Finishes a login at the identity provider.
 *
 * @param verifier from the answer that began it
 * @param code that the provider gave the browser; or else the device code
 * @param redirectUri as in the request that began it
 */
public record SsoTokenRequest(String verifier, String code, Optional<String> redirectUri) {
    public SsoTokenRequest {
        if (!Sha256.isDigest(Objects.requireNonNull(verifier, "verifier"))) {
            throw new IllegalArgumentException("the verifier has 64 hexadecimal digits");
        }
        if (Objects.requireNonNull(code, "code").isBlank()) {
            throw new IllegalArgumentException("the code is empty");
        }
        redirectUri.ifPresent(SsoLoginRequest::checkRedirect);
    }

    /** For logs: the secrets stay out. */
    @Override
    public String toString() {
        return "a login";
    }
}
