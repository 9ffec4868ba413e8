package io.mirach.server.metadata;

import io.mirach.model.HostSecrets;
import io.mirach.server.metadata.trust.SealingKey;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * {@link HostSecrets} as the meta group has them: from level 7 on, each is {@link SealingKey
 * sealed}.
 */
@NullMarked
public record StoredHostSecrets(Secret host, Optional<Secret> controller) {
    /** Its text stays out of logs. */
    public record Secret(String text) {
        @Override
        public String toString() {
            return "(secret)";
        }
    }

    public static StoredHostSecrets of(HostSecrets plain) {
        return new StoredHostSecrets(
                new Secret(plain.host().text()),
                plain.controller().map(secret -> new Secret(secret.text())));
    }

    public StoredHostSecrets sealedBy(UnaryOperator<String> seal) {
        return new StoredHostSecrets(
                new Secret(seal.apply(host.text())),
                controller.map(secret -> new Secret(seal.apply(secret.text()))));
    }

    public HostSecrets openedBy(UnaryOperator<String> open) {
        return HostSecrets.parse(open.apply(host.text()), controller.map(Secret::text).map(open));
    }

    public boolean areSealed() {
        return SealingKey.isSealed(host.text());
    }

    /** See {@link HostSecrets#includes}. */
    boolean includes(StoredHostSecrets others) {
        return equals(others) || (host.equals(others.host) && others.controller.isEmpty());
    }
}
