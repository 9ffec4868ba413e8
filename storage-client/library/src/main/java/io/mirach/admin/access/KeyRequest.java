package io.mirach.admin.access;

/**
 * Asks for the certificate of the key that the caller has proven by TLS.
 *
 * @param publicKey in PEM
 */
public record KeyRequest(String publicKey) {
    public KeyRequest {
        if (publicKey == null) {
            throw new IllegalArgumentException("publicKey is needed");
        }
    }
}
