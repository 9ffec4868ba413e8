/** The HTTP API's part about backups, standbys and their keys. */
@NullMarked
package io.mirach.admin.backup;

import org.jspecify.annotations.NullMarked;
