/** The time that a majority of the meta group agrees on; see {@code docs/internals/clocks.md}. */
@NullMarked
package io.mirach.server.time;

import org.jspecify.annotations.NullMarked;
