/** Serves the requests of placement groups: queues, admission and a leader's background work. */
@NullMarked
package io.mirach.server.chunk.service;

import org.jspecify.annotations.NullMarked;
