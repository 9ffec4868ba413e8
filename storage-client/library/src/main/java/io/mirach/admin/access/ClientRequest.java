package io.mirach.admin.access;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.tls.Pem;
import java.util.List;
import java.util.Optional;

/**
 * Asks for the certificate of an NBD client. The same key may ask again, for a new certificate.
 *
 * @param publicKey in PEM
 * @param replace another key under that name ends
 */
public record ClientRequest(String name, String publicKey, Optional<Boolean> replace) {
    public ClientRequest {
        if (name == null || name.isEmpty() || publicKey == null) {
            throw new IllegalArgumentException("name and publicKey are needed");
        }
        // Both fail now rather than when they are used.
        new Grant(
                Role.CLIENT,
                name,
                List.of(),
                List.of(),
                0,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        Pem.publicKey(publicKey);
    }
}
