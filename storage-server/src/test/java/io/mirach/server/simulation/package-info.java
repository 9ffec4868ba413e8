/** A whole cluster from one seed, on virtual time; see {@code docs/internals/simulation.md}. */
@NullMarked
package io.mirach.server.simulation;

import org.jspecify.annotations.NullMarked;
