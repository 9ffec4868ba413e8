package io.mirach.server.metadata.trust;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The cluster's CA; all in PEM.
 *
 * @param certificates what clients trust, the issuing one first
 * @param chain what follows a machine's certificate in a handshake
 * @param privateKey from level 7 on, the meta group has it {@link SealingKey sealed}
 * @param lineage from level 4 on; see {@link io.mirach.tls.Lineage}
 */
public record Authority(
        String certificates,
        String chain,
        String privateKey,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<List<String>> lineage) {
    public Authority {
        Objects.requireNonNull(certificates, "certificates");
        Objects.requireNonNull(chain, "chain");
        Objects.requireNonNull(privateKey, "privateKey");
    }

    /** Tells it from those before and after it. */
    public String id() {
        return Trust.idOf(Sha256.ofText(certificates));
    }

    public Authority withKey(String sealedOrOpened) {
        return new Authority(certificates, chain, sealedOrOpened, lineage);
    }

    /** For logs: the key stays out. */
    @Override
    public String toString() {
        return "CA " + id();
    }
}
