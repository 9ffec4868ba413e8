package io.mirach.admin.access;

/**
 * A new token. The cluster cannot show it again.
 *
 * @param expiresAtMs since 1970
 */
public record TokenView(String token, String id, long expiresAtMs) {}
