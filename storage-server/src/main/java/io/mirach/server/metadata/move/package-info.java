/** What the meta group keeps about moving slots and retiring groups. It knows no command. */
@NullMarked
package io.mirach.server.metadata.move;

import org.jspecify.annotations.NullMarked;
