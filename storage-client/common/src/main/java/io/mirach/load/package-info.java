/** Turns what nodes have counted into rates and explanations, for the CLI and the HTTP API. */
@NullMarked
package io.mirach.load;

import org.jspecify.annotations.NullMarked;
