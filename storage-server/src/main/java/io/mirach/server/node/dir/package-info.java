/** A node's data dirs: their identity, their life, and the groups that they host. */
package io.mirach.server.node.dir;
