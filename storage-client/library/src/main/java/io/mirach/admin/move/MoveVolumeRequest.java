package io.mirach.admin.move;

/**
 * Moves a volume to another pool, with its snapshots, while it stays in use.
 *
 * @param flatten whether a clone may be made independent of its parent first
 * @param withClones whether its clones may move with it
 */
public record MoveVolumeRequest(String pool, boolean flatten, boolean withClones) {}
