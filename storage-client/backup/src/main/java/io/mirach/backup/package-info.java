/** Backups to an object store, and how a process reaches stores and keys. */
@NullMarked
package io.mirach.backup;

import org.jspecify.annotations.NullMarked;
