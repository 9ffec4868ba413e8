/** The meta group's records of backups, restores, standbys and keys, and their changes. Pure. */
@NullMarked
package io.mirach.server.metadata.backup;

import org.jspecify.annotations.NullMarked;
