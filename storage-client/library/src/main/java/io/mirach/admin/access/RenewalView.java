package io.mirach.admin.access;

/**
 * A token that was renewed.
 *
 * @param expiresAtMs its end, since 1970
 */
public record RenewalView(long expiresAtMs) {}
