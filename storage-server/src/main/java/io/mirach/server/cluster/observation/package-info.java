/** Heartbeats, and what the meta leader concludes from them. None of it is logged. */
@NullMarked
package io.mirach.server.cluster.observation;

import org.jspecify.annotations.NullMarked;
