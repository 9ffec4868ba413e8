/**
 * The keys that wrap the data keys of backups and volumes: in files, or in the transit engine of
 * Vault or OpenBao.
 */
@NullMarked
package io.mirach.key;

import org.jspecify.annotations.NullMarked;
