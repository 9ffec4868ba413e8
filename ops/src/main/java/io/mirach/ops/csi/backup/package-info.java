/** Finds the backups of claims, and restores them. */
@NullMarked
package io.mirach.ops.csi.backup;

import org.jspecify.annotations.NullMarked;
