/** The names and bytes of the objects in a backup store: see docs/internals/backup-format.md. */
@NullMarked
package io.mirach.backup.format;

import org.jspecify.annotations.NullMarked;
