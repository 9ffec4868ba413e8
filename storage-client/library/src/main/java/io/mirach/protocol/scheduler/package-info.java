/** Time, threads, waits and randomness, in one place that a simulation can replace. */
@NullMarked
package io.mirach.protocol.scheduler;

import org.jspecify.annotations.NullMarked;
