/** The admin API's part about backups, standbys and their keys, on the meta leader. It blocks. */
@NullMarked
package io.mirach.server.admin.backup;

import org.jspecify.annotations.NullMarked;
