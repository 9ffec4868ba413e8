/** What the simulated cluster runs on: time, threads, network, disks and replicated logs. */
@NullMarked
package io.mirach.server.simulation.world;

import org.jspecify.annotations.NullMarked;
