package io.mirach.admin.sso;

import io.mirach.model.trust.SsoSettings;
import java.util.Objects;
import java.util.Optional;

/**
 * Replaces all settings of single sign-on.
 *
 * @param clientSecret left out for a public client. No answer has it
 */
public record SetSsoRequest(SsoSettings settings, Optional<String> clientSecret) {
    public SetSsoRequest {
        Objects.requireNonNull(settings, "settings");
        clientSecret.ifPresent(secret -> SsoSettings.checkText("clientSecret", secret));
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return settings.toString();
    }
}
