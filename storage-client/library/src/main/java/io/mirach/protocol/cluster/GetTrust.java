package io.mirach.protocol.cluster;

/**
 * A long poll for a newer {@link Trust}. Any node answers: with the trust, or with an empty body
 * after the wait.
 */
public record GetTrust(long knownVersion, int waitMs) {}
