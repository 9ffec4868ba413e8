package io.mirach.admin.doubt;

/**
 * Accepts a doubtful volume's content.
 *
 * @param force even while a single disk would acknowledge its writes
 */
public record AcceptRequest(boolean force) {}
