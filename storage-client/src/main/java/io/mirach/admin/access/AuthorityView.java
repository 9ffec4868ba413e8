package io.mirach.admin.access;

/**
 * The cluster's CA.
 *
 * @param pem what clients trust
 * @param sha256 of the issuing certificate
 * @param expiresAtMs since 1970
 */
public record AuthorityView(String subject, String sha256, long expiresAtMs, String pem) {}
