/** The cluster map on this node: how it arrives, and how it is passed on. */
@NullMarked
package io.mirach.server.cluster.map;

import org.jspecify.annotations.NullMarked;
