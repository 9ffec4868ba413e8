/** Where the objects of backups lie: directories and S3. */
@NullMarked
package io.mirach.backup.store;

import org.jspecify.annotations.NullMarked;
