/** Nodes and their replicas: membership, scrubs and recovery. */
@NullMarked
package io.mirach.server.admin.node;

import org.jspecify.annotations.NullMarked;
