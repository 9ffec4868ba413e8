/** Two clusters on one backup store, compared with a model; see docs/internals/simulation.md. */
@NullMarked
package io.mirach.server.simulation.backup;

import org.jspecify.annotations.NullMarked;
