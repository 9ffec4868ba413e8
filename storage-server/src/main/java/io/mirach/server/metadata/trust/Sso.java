package io.mirach.server.metadata.trust;

import io.mirach.model.trust.SsoSettings;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * How the cluster uses its OpenID Connect provider.
 *
 * @param id new with each change, so that a login can name the settings that have judged it
 */
public record Sso(UUID id, SsoSettings settings, Optional<String> clientSecret) {
    public Sso {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(settings, "settings");
    }

    boolean hasSettingsOf(Sso other) {
        return settings.equals(other.settings) && clientSecret.equals(other.clientSecret);
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return settings.toString();
    }
}
