/** What controller and node plug-in share: gRPC on a unix socket, and the forms of requests. */
@NullMarked
package io.mirach.ops.csi.rpc;

import org.jspecify.annotations.NullMarked;
