/**
 * The keys that wrap the keys of chains: in files, or in the transit engine of Vault or OpenBao.
 */
@NullMarked
package io.mirach.backup.key;

import org.jspecify.annotations.NullMarked;
