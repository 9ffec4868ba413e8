package io.mirach.model.trust;

/**
 * The newest record of an audit log.
 *
 * @param number 0 if there is none
 */
public record AuditHead(long number, String hash) {}
