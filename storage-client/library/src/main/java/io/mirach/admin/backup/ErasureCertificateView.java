package io.mirach.admin.backup;

import java.util.Optional;

/**
 * Attests an erasure.
 *
 * @param certificate JSON
 * @param signature of its bytes in UTF-8, with SHA-256, in Base64; empty in a cluster without a CA
 * @param signer the CA's certificate, in PEM
 */
public record ErasureCertificateView(
        String certificate, Optional<String> signature, Optional<String> signer) {}
