package io.mirach.admin.access;

import java.util.List;

/**
 * The cluster's CA.
 *
 * @param pem what clients trust
 * @param sha256 of the issuing certificate
 * @param expiresAtMs since 1970
 * @param warnings in the answer to a rotation: whom it locks out
 */
public record AuthorityView(
        String subject, String sha256, long expiresAtMs, String pem, List<String> warnings) {
    public AuthorityView {
        warnings = List.copyOf(warnings);
    }
}
