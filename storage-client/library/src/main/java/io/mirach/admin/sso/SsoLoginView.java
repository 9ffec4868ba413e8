package io.mirach.admin.sso;

import java.util.Optional;

/**
 * A login that has begun. The cluster remembers nothing of it.
 *
 * @param url of the provider's page that the user opens
 * @param verifier a secret, which the caller keeps until it asks for the token
 * @param state in a browser's login: the caller must check that the provider returns it
 * @param device in the device flow
 */
public record SsoLoginView(
        String url, String verifier, Optional<String> state, Optional<Device> device) {
    /**
     * The codes of the device flow.
     *
     * @param userCode that the user enters or compares on the provider's page
     * @param deviceCode a secret, for the requests for the token
     * @param intervalMs the pause before each of those requests
     * @param validForMs from now on
     */
    public record Device(String userCode, String deviceCode, long intervalMs, long validForMs) {}

    /** For logs: the secrets stay out. */
    @Override
    public String toString() {
        return "a login";
    }
}
