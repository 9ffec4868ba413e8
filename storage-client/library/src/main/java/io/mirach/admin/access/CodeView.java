package io.mirach.admin.access;

/**
 * A code that lets one node, gateway or user in. The cluster cannot show it again.
 *
 * @param expiresAtMs since 1970
 */
public record CodeView(String code, long expiresAtMs) {}
