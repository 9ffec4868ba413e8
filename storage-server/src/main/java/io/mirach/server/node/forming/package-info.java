/** How a node forms or joins a cluster, and the keys with which it does so. */
@NullMarked
package io.mirach.server.node.forming;

import org.jspecify.annotations.NullMarked;
