/** The nodes' use of Vault or OpenBao, for encrypted projects. */
@NullMarked
package io.mirach.server.keys;

import org.jspecify.annotations.NullMarked;
