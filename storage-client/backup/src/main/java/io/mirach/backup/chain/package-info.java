/**
 * Writes, reads, verifies and sweeps chains of backups. All calls block, and fail with a
 * MirachException. An interrupt ends them, and stays set.
 */
@NullMarked
package io.mirach.backup.chain;

import org.jspecify.annotations.NullMarked;
