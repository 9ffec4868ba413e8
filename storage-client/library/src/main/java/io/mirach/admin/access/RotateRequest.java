package io.mirach.admin.access;

import java.util.Optional;

/**
 * Replaces the CA: by a new one of the cluster's own, or by an issuing CA of the operator's.
 *
 * @param certificates in PEM, the issuing one first, and then up to the root
 * @param privateKey of the issuing one, in PEM
 */
public record RotateRequest(Optional<String> certificates, Optional<String> privateKey) {
    public static final RotateRequest OWN = new RotateRequest(Optional.empty(), Optional.empty());

    public RotateRequest {
        if (certificates.isPresent() != privateKey.isPresent()) {
            throw new IllegalArgumentException("a CA needs both its certificates and its key");
        }
    }

    /** For logs: the key stays out. */
    @Override
    public String toString() {
        return "RotateRequest";
    }
}
