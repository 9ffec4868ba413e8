/** A node's data dirs: their identity, their life, and the groups that they host. */
@NullMarked
package io.mirach.server.node.dir;

import org.jspecify.annotations.NullMarked;
