package io.mirach.server.metadata.trust;

import io.mirach.model.trust.SsoSettings;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * How the cluster uses its OpenID Connect provider.
 *
 * @param id new with each change, so that a login can name the settings that have judged it
 * @param clientSecret from level 7 on, the meta group has it {@link SealingKey sealed}
 */
public record Sso(UUID id, SsoSettings settings, Optional<String> clientSecret) {
    public Sso {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(settings, "settings");
    }

    public Sso withSecret(UnaryOperator<String> sealOrOpen) {
        return new Sso(id, settings, clientSecret.map(sealOrOpen));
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
