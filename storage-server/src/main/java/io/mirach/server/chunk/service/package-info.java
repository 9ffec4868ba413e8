/** Serves the requests of placement groups: queues, admission and a leader's background work. */
package io.mirach.server.chunk.service;
