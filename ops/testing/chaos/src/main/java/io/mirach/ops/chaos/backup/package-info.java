/**
 * Backups, sweeps and restores while workers, the meta leader and the S3 server are killed or
 * paused.
 */
@NullMarked
package io.mirach.ops.chaos.backup;

import org.jspecify.annotations.NullMarked;
