/** A node's configuration, and how many replicas it allows. */
@NullMarked
package io.mirach.server.node.config;

import org.jspecify.annotations.NullMarked;
