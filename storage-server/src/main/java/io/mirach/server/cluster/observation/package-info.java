/** Heartbeats, and what the meta leader concludes from them. None of it is logged. */
package io.mirach.server.cluster.observation;
