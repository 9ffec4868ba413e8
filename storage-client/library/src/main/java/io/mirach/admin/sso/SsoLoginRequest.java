package io.mirach.admin.sso;

import io.mirach.model.trust.SsoSettings;
import java.net.URI;
import java.util.Optional;

/**
 * Begins a login at the identity provider.
 *
 * @param redirectUri the console's address, to which the provider sends the browser back with a
 *     code. Without it, the login uses the device flow
 */
public record SsoLoginRequest(Optional<String> redirectUri) {
    public SsoLoginRequest {
        redirectUri.ifPresent(SsoLoginRequest::checkRedirect);
    }

    static void checkRedirect(String uri) {
        SsoSettings.checkText("redirectUri", uri);
        if (!SsoSettings.isHttps(URI.create(uri))) {
            throw new IllegalArgumentException(
                    "redirectUri needs the form https://HOST[:PORT][/PATH]");
        }
    }
}
