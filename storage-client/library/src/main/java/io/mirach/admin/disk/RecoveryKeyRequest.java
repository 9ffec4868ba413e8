package io.mirach.admin.disk;

import io.mirach.tls.RecoveryKey;

/**
 * The key that is to open the cluster's disks.
 *
 * @param publicKey its public half: RSA with 4096 bits, in PEM
 */
public record RecoveryKeyRequest(String publicKey) {
    public RecoveryKeyRequest {
        // Drops all else in the text, such as a private half that was sent by mistake.
        publicKey = RecoveryKey.parse(publicKey).pem();
    }
}
