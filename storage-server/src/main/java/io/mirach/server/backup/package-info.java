/** Gives the work on backups to workers, on the meta leader. */
@NullMarked
package io.mirach.server.backup;

import org.jspecify.annotations.NullMarked;
