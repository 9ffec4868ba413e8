/** The last hour's load and use of space; see {@code docs/internals/figures.md}. */
@NullMarked
package io.mirach.server.history;

import org.jspecify.annotations.NullMarked;
