/** The commands for backup stores, backups, restores and standbys. */
@NullMarked
package io.mirach.cli.backup;

import org.jspecify.annotations.NullMarked;
