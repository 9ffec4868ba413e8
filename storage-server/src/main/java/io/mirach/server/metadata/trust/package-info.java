/** The meta group's keys, tokens, codes and CA, and the rules for them. Pure. */
@NullMarked
package io.mirach.server.metadata.trust;

import org.jspecify.annotations.NullMarked;
