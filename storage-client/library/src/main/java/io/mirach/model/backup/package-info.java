/** Backups as cluster, workers and backup stores speak of them. */
@NullMarked
package io.mirach.model.backup;

import org.jspecify.annotations.NullMarked;
